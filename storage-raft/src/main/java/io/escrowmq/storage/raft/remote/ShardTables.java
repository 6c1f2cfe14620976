package io.escrowmq.storage.raft.remote;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.storage.raft.members.MemberCall;
import io.escrowmq.storage.raft.members.RowPage;
import io.escrowmq.storage.raft.placement.ShardPlacement;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/**
 * One shard's tables, wherever the shard is stored. Each read uses this server's replica if it is
 * complete, and otherwise another server's.
 *
 * <p>Reads never go back in time, although replicas lag differently: a replica answers only if it
 * has applied the log as far as the replicas of all earlier reads. Callers depend on that. A
 * forwarding shard that sees a cursor, and then not the cursor's batch, reports the batch as lost.
 * Thread-safe; blocks.
 */
public final class ShardTables implements Tables {

  /** A member that is silent for this time also loses its heartbeats, and is then skipped. */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);

  private final ReplicaClient client;
  private final LocalReplica.Lookup local;
  private final Tables remote;
  private final AtomicReference<Watermarks> watermarks = new AtomicReference<>(new Watermarks(0));

  /**
   * The log positions that reads may have seen, on this server and on others. A rescue begins a new
   * generation, whose log can be shorter.
   */
  private record Watermarks(int generation, AtomicLong local, AtomicLong remote) {
    Watermarks(int generation) {
      this(generation, new AtomicLong(), new AtomicLong());
    }
  }

  public ShardTables(ReplicaClient client, LocalReplica.Lookup local) {
    this.client = client;
    this.local = local;
    this.remote = new RemoteTables(this::request);
  }

  @Override
  public Optional<TableRow> get(String table, Bytes key) {
    return read(tables -> tables.get(table, key));
  }

  @Override
  public Map<Bytes, TableRow> getAll(String table, List<Bytes> keys) {
    return read(tables -> tables.getAll(table, keys));
  }

  @Override
  public List<TableRow> scan(String table, Bytes prefix, Optional<Bytes> after, int limit) {
    return read(tables -> tables.scan(table, prefix, after, limit));
  }

  @Override
  public List<String> names() {
    return read(Tables::names);
  }

  private <T> T read(Function<Tables, T> reader) {
    Watermarks seen = watermarks();
    Optional<LocalReplica> usable = local.find(client.shard()).filter(it -> hasReached(it, seen));
    if (usable.isEmpty()) {
      if (local.isOpening(client.shard())) {
        // The other servers may be starting too, and waiting for them would delay this start.
        throw StorageException.retriable(
            "shard " + client.shard() + " is still being opened on this server",
            "Try again in a few seconds.");
      }
      return reader.apply(remote);
    }
    try {
      T result = reader.apply(usable.get().tables());
      seen.local().accumulateAndGet(usable.get().end(), Math::max);
      return result;
    } catch (StorageException.Closed _) {
      return reader.apply(remote); // the replica has just left, or is being reopened
    }
  }

  /**
   * A busy replica's visible end trails its own earlier reads' watermark. Its log ends before that
   * watermark only if the store was reopened or replaced.
   */
  private static boolean hasReached(LocalReplica replica, Watermarks seen) {
    return replica.visibleEnd() >= seen.remote().get() && seen.local().get() <= replica.end();
  }

  private Watermarks watermarks() {
    int generation = client.placement().map(ShardPlacement::generation).orElse(0);
    return watermarks.updateAndGet(
        it -> it.generation() >= generation ? it : new Watermarks(generation));
  }

  private RowPage request(ReplicaCall.Query query) {
    Watermarks seen = watermarks();
    long position = Math.max(seen.local().get(), seen.remote().get());
    MemberCall call = new ReplicaCall.Read(position, query).to(client.shard());
    return client.first(member ->
        MemberCall.decode(
            send(member, call),
            in -> {
              seen.remote().accumulateAndGet(in.int64(), Math::max);
              return RowPage.decode(in.rest());
            }));
  }

  private byte[] send(Endpoint member, MemberCall call) throws IOException {
    return client.peers().transport().request(member, call, REQUEST_TIMEOUT);
  }
}

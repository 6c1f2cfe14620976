package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_LEASE;

import io.escrowmq.database.store.history.ShardObserver;
import io.escrowmq.spi.storage.ShardLeases;
import io.escrowmq.spi.storage.StorageException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.ignite.table.Tuple;

/**
 * The table {@code mq_lease}. Each change is one compare-and-set request, so a paused server holds
 * no lock. Thread-safe.
 */
final class IgniteLeases implements ShardLeases {

  private final IgniteConnection connection;
  private final StoreReader reader;
  private final IgniteServerRegister register;
  private final ShardObserver observer;

  private record LeaseRow(ShardLease lease, String address, long untilMs) {

    static LeaseRow of(Tuple row) {
      return new LeaseRow(
          new ShardLease(row.intValue("shard"), row.stringValue("server"), row.longValue("epoch")),
          row.stringValue("address"),
          row.longValue("until_ms"));
    }

    static LeaseRow free(int shard, long epoch) {
      return new LeaseRow(new ShardLease(shard, "", epoch), "", 0);
    }

    Tuple toTuple(String store) {
      return MQ_LEASE
          .key(store, lease.shard())
          .set("server", lease.server())
          .set("epoch", lease.epoch())
          .set("address", address)
          .set("until_ms", untilMs);
    }
  }

  IgniteLeases(
      IgniteConnection connection,
      StoreReader reader,
      IgniteServerRegister register,
      ShardObserver observer) {
    this.connection = connection;
    this.reader = reader;
    this.register = register;
    this.observer = observer;
  }

  /** A shard needs only its lease, because all shards share the tables. */
  @Override
  public void grow(int shards) {
    for (int shard = 0; shard < shards; shard++) {
      Tuple free = LeaseRow.free(shard, 0).toTuple(reader.store());
      boolean _ = IgniteFailures.await(() -> connection.view(MQ_LEASE).insertAsync(null, free));
    }
  }

  @Override
  public List<ShardState> shards() {
    long nowMs = connection.clockMs();
    List<ShardState> shards =
        reader.getNumbered(MQ_LEASE).stream()
            .map(LeaseRow::of)
            .map(row ->
                new ShardState(
                    row.lease.shard(),
                    row.lease.server(),
                    row.lease.epoch(),
                    row.address,
                    row.untilMs > nowMs))
            .toList();
    observer.observeAsync(
        shards.stream().filter(ShardState::isServed).map(ShardState::shard).toList());
    return shards;
  }

  @Override
  public Optional<ShardLease> acquire(int shard, String server, Duration timeToLive) {
    Optional<LeaseRow> current = read(shard);
    long nowMs = connection.clockMs();
    return current
        .filter(
            row -> row.lease.server().isEmpty() || (row.untilMs <= nowMs && register.mayTakeOver()))
        .flatMap(row -> {
          ShardLease lease = new ShardLease(shard, server, row.lease.epoch() + 1);
          return replace(row, new LeaseRow(lease, "", nowMs + timeToLive.toMillis()))
              ? Optional.of(lease)
              : Optional.empty();
        });
  }

  @Override
  public boolean renew(ShardLease lease, String address, Duration timeToLive) {
    return update(
        lease, () -> new LeaseRow(lease, address, connection.clockMs() + timeToLive.toMillis()));
  }

  @Override
  public void release(ShardLease lease) {
    boolean _ = update(lease, () -> LeaseRow.free(lease.shard(), lease.epoch()));
  }

  /**
   * Prepares a shard for a program without a lease, such as a copy. Revoking an expired lease makes
   * a paused server acquire and open the shard again. Throws if the lease is current.
   */
  static void revokeExpired(IgniteConnection connection, String store, int shard) {
    Tuple row = new StoreReader(connection, store).get(MQ_LEASE, shard).orElse(null);
    if (row == null || row.stringValue("server").isEmpty()) {
      return;
    }
    LeaseRow found = LeaseRow.of(row);
    Tuple free = LeaseRow.free(shard, found.lease.epoch()).toTuple(store);
    if (found.untilMs > connection.clockMs()
        || !IgniteFailures.await(() -> connection.view(MQ_LEASE).replaceAsync(null, row, free))) {
      throw StorageException.fatal(
          "shard %s of the store %s is leased by server %s"
              .formatted(shard, store, found.lease.server()),
          "Stop all servers of that store; after a kill, wait for escrowmq.cluster.lease. Or choose another escrowmq.storage.ignite.store.");
    }
  }

  void requireLatest(ShardLease lease) {
    if (readIfLatest(lease).isEmpty()) {
      throw StorageException.fatal(
          "lease " + lease.epoch() + " of shard " + lease.shard() + " is no longer valid",
          "No action is needed: another server has taken the shard over.");
    }
  }

  /** Returns false if the lease is lost. A concurrent renewal of the same lease is no such loss. */
  private boolean update(ShardLease lease, Supplier<LeaseRow> next) {
    Optional<LeaseRow> current = readIfLatest(lease);
    while (current.isPresent() && !replace(current.get(), next.get())) {
      current = readIfLatest(lease);
    }
    return current.isPresent();
  }

  private Optional<LeaseRow> readIfLatest(ShardLease lease) {
    return read(lease.shard()).filter(row -> row.lease.equals(lease));
  }

  private Optional<LeaseRow> read(int shard) {
    return reader.get(MQ_LEASE, shard).map(LeaseRow::of);
  }

  private boolean replace(LeaseRow expected, LeaseRow next) {
    return IgniteFailures.await(() ->
        connection
            .view(MQ_LEASE)
            .replaceAsync(null, expected.toTuple(reader.store()), next.toTuple(reader.store())));
  }
}

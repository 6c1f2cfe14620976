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

  void createMissing(int shards) {
    for (int shard = 0; shard < shards; shard++) {
      Tuple free = toTuple(LeaseRow.free(shard, 0));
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
    return IgniteFailures.await(
        () -> connection.view(MQ_LEASE).replaceAsync(null, toTuple(expected), toTuple(next)));
  }

  private Tuple toTuple(LeaseRow row) {
    return MQ_LEASE
        .key(reader.store(), row.lease.shard())
        .set("server", row.lease.server())
        .set("epoch", row.lease.epoch())
        .set("address", row.address)
        .set("until_ms", row.untilMs);
  }
}

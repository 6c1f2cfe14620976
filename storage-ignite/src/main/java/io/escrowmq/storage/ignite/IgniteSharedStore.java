package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_STORE;

import io.escrowmq.database.store.ShardCountCheck;
import io.escrowmq.database.store.history.ShardObserver;
import io.escrowmq.spi.storage.ServerRegister;
import io.escrowmq.spi.storage.ShardLeases;
import io.escrowmq.spi.storage.ShardLeases.ShardLease;
import io.escrowmq.spi.storage.SharedStore;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.TimeSource;
import java.util.Optional;

/** A store that several servers share. Shard {@code n} is the store {@code NAME_n}. Thread-safe. */
final class IgniteSharedStore implements SharedStore {

  private final IgniteCluster cluster;
  private final IgniteOptions options;
  private final StorageSettings settings;
  private final TimeSource time;
  private final ShardObserver observer;
  private final IgniteServerRegister register;
  private final IgniteLeases leases;

  /** Creates the leases that are missing. */
  IgniteSharedStore(
      IgniteCluster cluster,
      IgniteOptions options,
      StorageSettings settings,
      TimeSource time,
      int shards) {
    this.cluster = cluster;
    this.options = options;
    this.settings = settings;
    this.time = time;
    StoreReader shared = new StoreReader(cluster.connection(), options.store());
    if (shared.get(MQ_STORE).isPresent()) {
      throw StorageException.refused(
          "the store " + options.store() + " was created without shards",
          "Set escrowmq.cluster.shards=0, or copy the store to NAME_0 and set"
              + " escrowmq.storage.ignite.store=NAME.");
    }
    this.observer =
        new ShardObserver(shard -> Optional.of(StoreRow.read(reader(shard)).counters().mark()));
    this.register = new IgniteServerRegister(cluster.connection(), shared, time);
    this.leases = new IgniteLeases(cluster.connection(), shared, register, observer);
    ShardCountCheck.check(
        leases.shards().size(), shard -> reader(shard).get(MQ_STORE).isPresent(), shards);
    leases.grow(shards);
  }

  @Override
  public ShardLeases leases() {
    return leases;
  }

  @Override
  public ServerRegister register() {
    return register;
  }

  @Override
  public Storage open(ShardLease lease) {
    IgniteEngine.Claim claim =
        new IgniteEngine.Claim(
            _ -> {}, () -> leases.requireLatest(lease), observer.last(lease.shard()));
    return new IgniteStorage(
        new IgniteEngine(
            cluster,
            options.forShard(lease.shard(), leases.shards().size()),
            settings,
            time,
            claim),
        time,
        () -> {});
  }

  @Override
  public Tables tables(int shard) {
    return new IgniteTables(reader(shard), true);
  }

  private StoreReader reader(int shard) {
    return new StoreReader(cluster.connection(), options.forShard(shard, 1).store());
  }

  @Override
  public void close() {
    cluster.close();
  }
}

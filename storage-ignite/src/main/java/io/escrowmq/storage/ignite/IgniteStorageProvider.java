package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_LEASE;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_STORE;

import io.escrowmq.database.store.history.CommitMark;
import io.escrowmq.spi.storage.ScratchStores;
import io.escrowmq.spi.storage.SharedStore;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageOption;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.StorageSettings;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Provides the storage engine with the id {@code ignite}. */
public final class IgniteStorageProvider implements StorageProvider {

  static final String ID = "ignite";

  private static final Pattern SHARD_NAME = Pattern.compile("(.+)_(0|[1-9][0-9]{0,8})");

  @Override
  public String id() {
    return ID;
  }

  @Override
  public List<StorageOption> options() {
    return IgniteOptions.ALL;
  }

  @Override
  public void check(StorageSettings settings) {
    var _ = IgniteOptions.of(settings.options());
  }

  @Override
  public Storage open(StorageSettings settings, StorageContext context) {
    IgniteOptions options = IgniteOptions.of(settings.options());
    return IgniteCluster.connect(
        options,
        settings.durability(),
        cluster -> {
          StoreReader reader = new StoreReader(cluster.connection(), options.store());
          Consumer<StoreRow> ownerCheck =
              IgniteFailures.retry(
                  IgniteConnection.START_TIMEOUT,
                  () -> {
                    requireUnsharded(cluster.connection(), options);
                    Matcher shard = SHARD_NAME.matcher(options.store());
                    if (shard.matches()) {
                      IgniteLeases.revokeExpired(
                          cluster.connection(), shard.group(1), Integer.parseInt(shard.group(2)));
                    }
                    return OwnerSilence.await(reader, options.ownTimeoutMs());
                  });
          IgniteEngine.Claim claim = new IgniteEngine.Claim(ownerCheck, () -> {}, CommitMark.NONE);
          return new IgniteStorage(
              new IgniteEngine(cluster, options, settings, context.time(), claim),
              context.time(),
              cluster::close);
        });
  }

  /** A copied or restored shard has no lease until the first server with shards starts. */
  private static void requireUnsharded(IgniteConnection connection, IgniteOptions options) {
    StoreReader reader = new StoreReader(connection, options.store());
    StoreReader firstShard = new StoreReader(connection, options.forShard(0, 1).store());
    if (reader.get(MQ_LEASE, 0).isPresent()
        || (reader.get(MQ_STORE).isEmpty() && firstShard.get(MQ_STORE).isPresent())) {
      throw StorageException.refused(
          "the store " + reader.store() + " has shards",
          "Set escrowmq.cluster.shards. To copy one shard, name it as the store, as in"
              + " escrowmq.storage.ignite.store="
              + reader.store()
              + "_0.");
    }
  }

  @Override
  public boolean exists(StorageSettings settings) {
    IgniteOptions options = IgniteOptions.of(settings.options());
    try (IgniteConnection connection = new IgniteConnection(options)) {
      return exists(connection, options.store());
    }
  }

  static boolean exists(IgniteConnection connection, String store) {
    StoreReader reader = new StoreReader(connection, store);
    return connection.hasTables()
        && (reader.get(MQ_STORE).isPresent() || reader.get(MQ_LEASE, 0).isPresent());
  }

  @Override
  public Optional<SharedStore> share(StorageSettings settings, StorageContext context, int shards) {
    IgniteOptions options = IgniteOptions.of(settings.options());
    return Optional.of(
        IgniteCluster.connect(
            options,
            settings.durability(),
            cluster ->
                IgniteFailures.retry(
                    IgniteConnection.START_TIMEOUT,
                    () ->
                        new IgniteSharedStore(
                            cluster, options, settings, context.time(), shards))));
  }

  @Override
  public Optional<ScratchStores> scratchStores() {
    return Optional.of(new IgniteScratchStores());
  }
}

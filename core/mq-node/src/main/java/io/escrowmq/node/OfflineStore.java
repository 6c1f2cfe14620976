package io.escrowmq.node;

import io.escrowmq.node.StorageCopy.Side;
import io.escrowmq.node.StorageCopyException.Reason;
import io.escrowmq.spi.storage.Maintenance;
import io.escrowmq.spi.storage.ShardFiles;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.StorageSettings;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * Opens the store of a stopped server, for commands that read or fill the store.
 */
public final class OfflineStore {

  /**
   * Longer than any decision retention, so that a command deletes nothing.
   */
  private static final Duration FOR_EVER = Duration.ofDays(36_500);

  private static final String RETENTION_INTERVAL = "retention-interval-ms";

  private OfflineStore() {}

  /**
   * Opens a store for filling, creating any missing parts. Retention is disabled while the store is open. Throws a {@link StorageCopyException} if the store is in use, damaged or misconfigured.
   */
  public static Storage open(Side side, StorageContext context) {
    return open(
        side,
        context,
        (files, settings) -> files.fill(settings, context, Math.max(side.shard(), 0)));
  }

  /**
   * Opens a store for reading. Also throws if the store has several shards and none is selected.
   */
  public static Storage read(Side side, StorageContext context) {
    return open(
        side, context, (files, settings) -> files.read(settings, context, shard(side, files)));
  }

  private static Storage open(
      Side side,
      StorageContext context,
      BiFunction<ShardFiles, StorageSettings, Storage> openShard) {
    StorageProvider engine = engine(side);
    StorageSettings settings = unforgetting(engine, side.settings());
    return opening(
        side,
        () ->
            engine
                .shardFiles()
                .map(files -> openShard.apply(files, settings))
                .orElseGet(() -> engine.open(settings, context)));
  }

  /**
   * Whether the store exists. Throws if that cannot be determined. Creates nothing.
   */
  public static boolean exists(Side side) {
    StorageProvider engine = engine(side);
    return opening(
        side,
        () ->
            engine.exists(side.settings())
                && (side.shard() == Side.ONLY_SHARD || shards(side).contains(side.shard())));
  }

  /**
   * Returns the existing shards; empty for a single-server store. Creates nothing.
   */
  public static List<Integer> shards(Side side) {
    Optional<ShardFiles> files = engine(side).shardFiles();
    return opening(
        side, () -> files.map(known -> known.present(side.settings())).orElse(List.of()));
  }

  /**
   * Whether several servers open such a store together, in which case a command opens one shard at a time.
   */
  public static boolean isSharded(Side side) {
    return engine(side).shardFiles().isPresent();
  }

  /**
   * Initializes a store from another store's files. Returns false, without any change, if the target's engine cannot use the files. Throws if the target is not empty.
   */
  static boolean take(Side from, Storage source, Side to) {
    Optional<ShardFiles> target = engine(to).shardFiles();
    return target.isPresent()
        && source.snapshots().orElse(null) instanceof Snapshots.OfFiles files
        && opening(
            to,
            () -> target.get().take(from.type(), files, to.settings(), Math.max(to.shard(), 0)));
  }

  /**
   * Reads all shards of a store completely. Throws {@code Corrupt} on damage.
   */
  public static Maintenance.Verification verify(Side side, StorageContext context) {
    List<Integer> shards = isSharded(side) ? shards(side) : List.of(side.shard());
    long records = 0;
    long bytes = 0;
    for (int shard : shards) {
      try (Storage store = read(side.withShard(shard), context)) {
        Maintenance.Verification verified = store.maintenance().verify();
        records += verified.records();
        bytes += verified.bytes();
      }
    }
    return new Maintenance.Verification(records, bytes);
  }

  private static int shard(Side side, ShardFiles files) {
    List<Integer> present = files.present(side.settings());
    if (side.shard() == Side.ONLY_SHARD && present.size() != 1) {
      throw new StorageCopyException(
          Reason.NOT_USABLE,
          side.name() + " has the shards " + present + ", and one of them goes into a store",
          "Name it with --from-shard, and copy each into a store of its own.",
          null);
    }
    return side.shard() == Side.ONLY_SHARD ? present.getFirst() : side.shard();
  }

  static <T> T opening(Side side, Supplier<T> work) {
    try {
      return work.get();
    } catch (StorageException e) {
      throw new StorageCopyException(
          Reason.NOT_USABLE, side.name() + ": " + e.getMessage(), e.remedy(), e);
    } catch (IllegalArgumentException e) {
      throw new StorageCopyException(
          Reason.NOT_USABLE,
          side.name() + ": " + e.getMessage(),
          "Correct the settings of this store.",
          e);
    }
  }

  /**
   * Returns the settings with retention disabled.
   */
  private static StorageSettings unforgetting(StorageProvider engine, StorageSettings settings) {
    Map<String, String> options = new HashMap<>(settings.options());
    if (engine.options().stream().anyMatch(option -> option.key().equals(RETENTION_INTERVAL))) {
      options.put(RETENTION_INTERVAL, "0");
    }
    return settings.withDecisionRetention(FOR_EVER).withOptions(options);
  }

  private static StorageProvider engine(Side side) {
    StorageProvider engine;
    try {
      engine =
          NodeParts.engine(
              side.type(),
              ServiceLoader.load(StorageProvider.class, OfflineStore.class.getClassLoader()));
    } catch (NodeStartException e) {
      throw new StorageCopyException(
          Reason.NOT_USABLE, e.what() + ": " + e.where() + ": " + e.why(), e.remedy(), e);
    }
    if (side.shard() != Side.ONLY_SHARD && engine.shardFiles().isEmpty()) {
      throw new StorageCopyException(
          Reason.NOT_USABLE,
          "a store of the engine " + side.type() + " is one by itself, without numbered shards",
          "Leave the shard's number out.",
          null);
    }
    return engine;
  }
}

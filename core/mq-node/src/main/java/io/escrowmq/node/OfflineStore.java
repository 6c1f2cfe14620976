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

/** Stores of servers that do not run, opened by a command that fills or reads them. */
public final class OfflineStore {

  /** Longer than any decision is remembered: a command keeps what is there. */
  private static final Duration FOR_EVER = Duration.ofDays(36_500);

  private static final String RETENTION_INTERVAL = "retention-interval-ms";

  private OfflineStore() {}

  /**
   * Opens a store to fill it, creating what is missing; it forgets nothing while it is open. A
   * {@link StorageCopyException} says if it is in use, damaged, or its settings are wrong.
   */
  public static Storage open(Side side, StorageContext context) {
    return open(
        side,
        context,
        (files, settings) -> files.fill(settings, context, Math.max(side.shard(), 0)));
  }

  /** The same to read what is there; throws also if it has several shards, and none is named. */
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

  /** Whether there is such a store; throws if that cannot be said. Creates nothing. */
  public static boolean exists(Side side) {
    StorageProvider engine = engine(side);
    return opening(
        side,
        () ->
            engine.exists(side.settings())
                && (side.shard() == Side.ONLY_SHARD || shards(side).contains(side.shard())));
  }

  /** The shards that are there; empty for a store that one server opens. Creates nothing. */
  public static List<Integer> shards(Side side) {
    Optional<ShardFiles> files = engine(side).shardFiles();
    return opening(
        side, () -> files.map(known -> known.present(side.settings())).orElse(List.of()));
  }

  /** Whether several servers open such a store together: then each command opens one shard. */
  public static boolean isSharded(Side side) {
    return engine(side).shardFiles().isPresent();
  }

  /**
   * Begins a store with the files of another one; false, and nothing happened, if its engine cannot
   * use them. Throws if there is something already.
   */
  static boolean take(Side from, Storage source, Side to) {
    Optional<ShardFiles> target = engine(to).shardFiles();
    return target.isPresent()
        && source.snapshots().orElse(null) instanceof Snapshots.OfFiles files
        && opening(
            to,
            () -> target.get().take(from.type(), files, to.settings(), Math.max(to.shard(), 0)));
  }

  /** Reads all shards of a store from end to end; {@code Corrupt} if something is damaged. */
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

  /** The settings without what would remove anything. */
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

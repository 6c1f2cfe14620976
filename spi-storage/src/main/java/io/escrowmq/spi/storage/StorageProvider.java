package io.escrowmq.spi.storage;

import java.util.List;
import java.util.Optional;

/**
 * A storage engine, discovered through {@link java.util.ServiceLoader}. Stateless; may open many
 * stores.
 */
public interface StorageProvider {

  /**
   * The value of {@code escrowmq.storage.type} that selects this engine, for example {@code
   * commitlog}.
   */
  String id();

  /** Returns the engine's own settings, in the order of the reference page. */
  default List<StorageOption> options() {
    return List.of();
  }

  /**
   * Opens (creating or recovering as needed) the store described by the settings.
   *
   * @throws StorageException.Corrupt if acknowledged data cannot be read back; nothing is truncated
   * @throws StorageException.Unavailable if the directory is locked by another process or the
   *     database refuses connections
   */
  Storage open(StorageSettings settings, StorageContext context);

  /**
   * Validates the engine's options without opening or creating anything.
   *
   * @throws InvalidOptions if an option is invalid
   */
  default void check(StorageSettings settings) {}

  /**
   * Whether the store described by the settings exists, even if it is open elsewhere. Creates
   * nothing.
   *
   * @throws StorageException.Unavailable if the database refuses connections
   */
  default boolean exists(StorageSettings settings) {
    return true;
  }

  /**
   * Connects to a store that several servers share, creating any missing parts.
   *
   * @param shards the number of shards; a store that already has more keeps them
   * @return empty if a store of this engine belongs to a single server
   * @throws StorageException.Unavailable if the database refuses connections
   */
  default Optional<SharedStore> share(
      StorageSettings settings, StorageContext context, int shards) {
    return Optional.empty();
  }

  /**
   * Returns offline access for commands, if {@link #open} cannot open this engine's stores because
   * the servers open them together.
   *
   * @return empty if {@link #open} can open the stores
   */
  default Optional<ShardFiles> shardFiles() {
    return Optional.empty();
  }

  /**
   * Returns the temporary stores for {@code ./mq storage check --storage ID}.
   *
   * @return empty if the engine does not support the check
   */
  default Optional<ScratchStores> scratchStores() {
    return Optional.empty();
  }
}

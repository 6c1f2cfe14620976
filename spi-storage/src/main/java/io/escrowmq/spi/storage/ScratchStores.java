package io.escrowmq.spi.storage;

import java.util.Map;

/**
 * Creates and deletes the temporary stores in which {@code ./mq storage check} runs the contract
 * kit. The operator's options may describe a store that is in use, which an implementation must not
 * touch. Thread-safe.
 */
public interface ScratchStores {

  /**
   * For an engine that keeps nothing outside {@link StorageSettings#directory}. The check creates
   * and deletes the directories.
   */
  ScratchStores IN_DIRECTORY =
      new ScratchStores() {
        @Override
        public Map<String, String> create(String name, Map<String, String> options) {
          return options;
        }

        @Override
        public void delete(String name, Map<String, String> options) {}
      };

  /**
   * Prepares a place for an empty store, such as a schema, and returns the options that open the
   * store there. The options should turn off periodic retention.
   *
   * @param name a new name of at most 40 lower-case letters, digits and underscores, which begins
   *     with {@code mq_check_}
   * @param options the operator's options
   * @throws StorageException if the place cannot be created, or already exists
   */
  Map<String, String> create(String name, Map<String, String> options);

  /** Deletes a store and its place. The arguments are those of a successful {@link #create}. */
  void delete(String name, Map<String, String> options);

  /** Returns the bytes of expired messages that such a store may keep, for example two segments. */
  default long retentionSlackBytes() {
    return 0;
  }
}

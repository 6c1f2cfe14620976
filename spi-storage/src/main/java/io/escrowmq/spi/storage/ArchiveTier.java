package io.escrowmq.spi.storage;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Describes the messages that a store keeps in object storage, beyond its engine's retention.
 * {@link MessageLog} includes these messages. Engines do not implement this interface. Thread-safe.
 */
@Internal
public interface ArchiveTier {

  /**
   * The continuation with which a search begins in the archive. All continuations of {@link #find}
   * have this prefix.
   */
  Bytes SEARCH_START = Bytes.utf8("archive:");

  /** The tier of a store without an archive. */
  ArchiveTier NONE =
      new ArchiveTier() {
        @Override
        public Optional<Duration> defaultMaxAge(String topic) {
          return Optional.empty();
        }

        @Override
        public long localStartOffset(QueueId queue) {
          return 0;
        }
      };

  /**
   * Returns the archive's retention time for a topic, which replaces the store's retention time
   * unless the topic is compacted. Empty if the archive excludes the topic. Never blocks.
   */
  Optional<Duration> defaultMaxAge(String topic);

  /** Returns the offset from which reads of a queue need no object storage. */
  long localStartOffset(QueueId queue);

  /**
   * Returns a lower bound of an archived message's store time, without a request to object storage.
   * Empty if the engine has the message, or if the archive does not. Reads the store.
   */
  default OptionalLong estimatedStoreMs(QueueId queue, long offset) {
    return OptionalLong.empty();
  }

  /**
   * Returns the retention policy for a topic that sets none: the archive's policy if the topic is
   * archived, and otherwise the store's.
   */
  default RetentionPolicy defaultPolicy(String topic, RetentionPolicy store) {
    return defaultMaxAge(topic).map(age -> new RetentionPolicy(age, Long.MAX_VALUE)).orElse(store);
  }

  /**
   * Searches the messages that only the archive has, newest object first. One call reads a bounded
   * number of objects, so a page can be empty without being the last. Blocks.
   *
   * @throws StorageException if an object in the query's time range cannot be read
   */
  default MessageIndex.Answer find(MessageIndex.Query query) {
    return new MessageIndex.Answer(List.of(), Optional.empty());
  }

  /**
   * Forgets that a topic was dropped from the archive. Call after all its messages are deleted.
   * Blocks.
   */
  default void onTopicDeleted(String topic) {}
}

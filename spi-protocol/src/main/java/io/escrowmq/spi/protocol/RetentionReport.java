package io.escrowmq.spi.protocol;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** What the retention does to messages that were not read. Blocking, thread-safe. */
public interface RetentionReport {

  /** Of a broker that does not know. */
  RetentionReport UNKNOWN =
      new RetentionReport() {

        @Override
        public List<Unread> deleted() {
          return List.of();
        }

        @Override
        public List<Unread> endangered() {
          return List.of();
        }

        @Override
        public Duration unseen() {
          return Duration.ZERO;
        }
      };

  /** What was deleted in the last seven days before it was read. */
  List<Unread> deleted();

  /** What a group has not read and the retention deletes soon. */
  List<Unread> endangered();

  /**
   * So much longer than the wall clock demands are messages kept, because nobody saw that time
   * pass: the store was closed, or the clock was put ahead.
   */
  Duration unseen();

  /**
   * The longest time for which messages of a topic are kept; that of the store for a topic that
   * does not exist. Empty if that is not known.
   */
  default Optional<Duration> keptFor(String topic) {
    return Optional.empty();
  }

  /**
   * Messages that were not read.
   *
   * @param consumerGroup who should have read them; empty if no group reads the topic
   * @param sinceMs when the first of them were deleted, milliseconds since the epoch; 0 if they are
   *     still there
   */
  record Unread(String consumerGroup, String topic, long messages, long sinceMs) {}
}

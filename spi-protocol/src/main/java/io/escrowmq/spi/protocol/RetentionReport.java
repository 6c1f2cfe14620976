package io.escrowmq.spi.protocol;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Reports the effect of retention on unread messages. Blocking and thread-safe. */
public interface RetentionReport {

  /** The empty report, for a broker without this information. */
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

  /** Returns the messages that were deleted unread in the last seven days. */
  List<Unread> deleted();

  /** Returns the messages that a group has not read and that retention will delete soon. */
  List<Unread> endangered();

  /**
   * Returns the extra time for which messages are kept compared with the wall clock. Retention does
   * not count time during which the store was closed, or a forward step of the clock.
   */
  Duration unseen();

  /**
   * Returns the maximum retention time of a topic, or the store's retention time if the topic does
   * not exist. Empty if unknown.
   */
  default Optional<Duration> keptFor(String topic) {
    return Optional.empty();
  }

  /**
   * A set of unread messages.
   *
   * @param consumerGroup the group that should have read the messages; empty if no group reads the
   *     topic
   * @param sinceMs when the first of the messages were deleted, in milliseconds since the epoch; 0
   *     if the messages still exist
   */
  record Unread(String consumerGroup, String topic, long messages, long sinceMs) {}
}

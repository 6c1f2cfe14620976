package io.escrowmq.broker.operating;

import io.escrowmq.broker.offsets.WaitingKey.Cause;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A page of a group's waiting keys on one broker, in the order of their {@linkplain #sortKey sort
 * keys}.
 *
 * @param total the number of the group's waiting keys
 * @param next the sort key after which the next page begins; empty on the last page
 */
public record WaitingKeyPage(List<Entry> keys, int total, Optional<String> next) {

  /**
   * A key, described by its first message, for which the others wait.
   *
   * @param origins the topics from which the message came, if it is a resend or a dead letter
   * @param key empty if the message has none, or is gone, or the caller may not read it
   * @param waiting the number of later messages that wait
   * @param retryAtMs the time of the redelivery of a failed or returned message
   * @param letter the newest dead letter of a dead message
   */
  public record Entry(
      QueueId queue,
      long offset,
      List<String> origins,
      String key,
      Cause cause,
      boolean blocked,
      int failures,
      long waiting,
      OptionalLong storeTimeMs,
      OptionalLong retryAtMs,
      ConsumerFailure failure,
      Optional<Letter> letter) {

    /** Returns a copy with the texts that a caller may see. */
    public Entry withTexts(String shownKey, ConsumerFailure shown) {
      return new Entry(
          queue,
          offset,
          origins,
          shownKey,
          cause,
          blocked,
          failures,
          waiting,
          storeTimeMs,
          retryAtMs,
          shown,
          letter);
    }
  }

  /** The place of a dead letter, and whether it has been resent. */
  public record Letter(int queue, long offset, boolean resent) {}

  /** Sorts the blocked keys first, then those that have failed, and each topic's oldest first. */
  public static String sortKey(boolean blocked, int failures, QueueId queue, long offset) {
    int rank = blocked ? 0 : failures > 0 ? 1 : 2;
    return String.format(
        Locale.ROOT, "%d %s %019d %05d", rank, queue.topic(), offset, queue.queue());
  }
}

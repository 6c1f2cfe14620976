package io.escrowmq.spi.protocol.letters;

import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Map;

/** The admin service that resends (redrives) dead letters. Blocking and thread-safe. */
public interface DeadLetterDesk {

  /** The maximum number of dead letters per request. */
  int MAX_LETTERS = 1_000;

  /**
   * Returns, by offset, the latest resend of each of these dead letters. Dead letters that were
   * never resent are omitted.
   *
   * @param letters a queue of a dead-letter topic
   */
  Map<Long, Resend> resends(QueueId letters, List<Long> offsets);

  /**
   * Counts the unresolved dead letters from an offset on. A dead letter is resolved if it was
   * resent, moved or purged, or if its message reached the topic again and the group has since
   * consumed it.
   *
   * @param letters a queue of a dead-letter topic
   * @param endOffset the end of the range, exclusive
   */
  default Open open(QueueId letters, long fromOffset, long endOffset) {
    return new Open(Math.max(0, endOffset - fromOffset), fromOffset);
  }

  /**
   * The unresolved dead letters of a queue.
   *
   * @param firstOffset the offset of the oldest one, if there is any
   */
  record Open(long count, long firstOffset) {}

  /** Returns the recipients of a resend, which are always {@link Target#GROUP}. */
  Target target(String consumerGroup);

  /**
   * Resends dead letters with a fresh set of attempts. The resend record is written atomically with
   * the message.
   *
   * @throws BrokerException with {@link ErrorCode#GROUP_NOT_FOUND}, or with {@link
   *     ErrorCode#ILLEGAL_OPERATION} if the group's members read no retry topic
   */
  Outcome resend(Order order);

  /**
   * Returns the offsets, in ascending order, of the dead letters that were moved or purged but are
   * still stored. A queue is truncated only up to its oldest remaining dead letter.
   *
   * @param letters a queue of a dead-letter topic
   */
  default List<Long> removed(QueueId letters) {
    return List.of();
  }

  /**
   * Whether a dead-letter handler has consumed the group's dead letter of a message, or has yet to
   * finish it. A tool must not pass such a message to the group.
   *
   * @param message the original, a retry or a dead letter
   */
  default boolean isWithHandler(String consumerGroup, Message message) {
    return false;
  }

  /**
   * Records that the group has consumed a dead letter by other means, as if it had been resent.
   * Does nothing if resends are not recorded.
   *
   * @param operator the operator responsible
   */
  default void consumed(String consumerGroup, Letter letter, String operator) {}

  /** The recipients of a resent dead letter. */
  enum Target {
    /** Only the group in which the message failed, as a retry. */
    GROUP,
    /**
     * Every group that subscribes to the message's original topic. A resend has this target only in
     * the records of earlier releases.
     */
    TOPIC
  }

  /** The position of a dead letter in its dead-letter topic. */
  record Letter(int queue, long offset) {}

  /**
   * A resend request.
   *
   * @param letters at most {@link #MAX_LETTERS}
   * @param again whether to include dead letters that were already resent; otherwise they are
   *     skipped
   * @param operator the requesting operator
   * @param reason the operator's reason; may be empty
   */
  record Order(
      String consumerGroup, List<Letter> letters, boolean again, String operator, String reason) {

    public Order {
      letters = List.copyOf(letters);
    }
  }

  /**
   * The result of a resend.
   *
   * @param sent the number of dead letters resent
   * @param before the number skipped because they had already been resent, or because a dead-letter
   *     handler has consumed them or has yet to finish them
   * @param gone the number that no longer exist
   */
  record Outcome(Target target, int sent, int before, int gone) {}

  /**
   * The record of a resend.
   *
   * @param atMs milliseconds since the epoch
   */
  record Resend(long atMs, Target target, String operator, String reason) {}
}

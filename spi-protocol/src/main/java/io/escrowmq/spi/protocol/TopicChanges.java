package io.escrowmq.spi.protocol;

import io.escrowmq.spi.storage.Internal;
import java.util.Optional;

/**
 * Changes and deletes topics, with a preview and a limit on the lost messages. Queue numbers are
 * those of the whole broker, even if the broker has several names. Blocking and thread-safe.
 */
@Internal
public interface TopicChanges {

  /** The value of {@code maxUnread} that allows any loss. */
  long NO_LIMIT = Long.MAX_VALUE;

  /** Returns the effect that {@link #update} would have now, or throws its exception. */
  Effect previewUpdate(TopicConfig topic);

  /**
   * Creates or changes a topic, unless more than {@code maxUnread} unread messages would be lost.
   * Queues stay readable while they are writable, or store or hold a message. With {@link
   * #NO_LIMIT}, the result omits the effect of a changed retention.
   *
   * @throws BrokerException if the configuration is invalid, or conflicts with stored messages
   */
  Effect update(TopicConfig topic, long maxUnread);

  /** Returns the effect that {@link #delete} would have now. */
  Effect previewDeletion(String topic);

  /**
   * Deletes a topic with its visible and delayed messages, unless more than {@code maxUnread}
   * unread messages would be lost.
   *
   * @throws BrokerException if the topic does not exist, or has messages of open transactions
   */
  Effect delete(String topic, long maxUnread);

  /**
   * The effect of a change or deletion.
   *
   * @param applied false for a preview, and if the loss exceeds the limit
   * @param topic the resulting configuration, or that of the deleted topic
   * @param loss all lost messages, including those in {@code retention}
   * @param note any other effect, as a text for the operator
   * @param retention present if the change affects the retention or compaction
   */
  record Effect(
      boolean applied,
      TopicConfig topic,
      Loss loss,
      Optional<String> note,
      Optional<RetentionReport.Preview> retention) {

    /** Returns this effect for a change that has been made. */
    public Effect asApplied() {
      return new Effect(true, topic, loss, note, retention);
    }
  }

  /**
   * The messages that a change deletes.
   *
   * @param messages the number of visible and held messages
   * @param unread those that some group or device has not received yet; all if no group reads the
   *     topic
   * @param delayed those that wait for their delivery time or their next retry
   * @param inTransactions those that wait for a transaction's decision, and so prevent a deletion
   */
  record Loss(long messages, long unread, long delayed, long inTransactions) {

    /** No message is lost. */
    public static final Loss NONE = new Loss(0, 0, 0, 0);

    /** Adds visible messages. */
    public Loss plus(long moreMessages, long moreUnread) {
      return new Loss(messages + moreMessages, unread + moreUnread, delayed, inTransactions);
    }
  }
}

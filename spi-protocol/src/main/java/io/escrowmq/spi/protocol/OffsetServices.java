package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest;
import io.escrowmq.spi.protocol.checkpoints.CheckpointResponse;
import io.escrowmq.spi.protocol.checkpoints.VerificationServices;
import io.escrowmq.spi.protocol.positions.PositionServices;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** Consumer offsets, queue bounds and message lookups. Blocking. */
public interface OffsetServices {
  /**
   * A special timestamp for {@link #offsetAt}, which selects the first offset that can be read
   * without the archive.
   */
  long OLDEST_LOCAL = Long.MIN_VALUE;

  /**
   * Returns the group's committed offset for a queue. Returns empty if there is none and the client
   * should apply its own starting rule. For a queue from which no message was ever deleted, a group
   * without an offset gets 0, so that no message is skipped between this call and the first read. A
   * group with an offset in another queue of the topic is not new, and gets the oldest offset.
   *
   * @param zeroIfUntrimmed enables these two rules; if false, only a stored offset is returned
   */
  OptionalLong committed(String consumerGroup, QueueId queue, boolean zeroIfUntrimmed);

  /**
   * Stores the group's offset, with the store's configured durability. As in RocketMQ, the commit
   * of a consumer that has not followed an offset reset yet has no effect.
   */
  void commit(String consumerGroup, QueueId queue, long offset);

  /**
   * Stores the offset of a consumer that commits automatically. An outdated commit, such as that of
   * a queue's former owner, does not undo the progress of a live push consumer.
   *
   * @param clientId the id in the consumer's heartbeats; empty if no heartbeat has arrived yet
   */
  default void commit(String consumerGroup, QueueId queue, long offset, String clientId) {
    commit(consumerGroup, queue, offset);
  }

  /**
   * Stores the progress of a member that awaits the result. The commit has no effect if the group's
   * POP consumers have passed the offset.
   */
  default void commitProgress(String consumerGroup, QueueId queue, long offset) {
    commit(consumerGroup, queue, offset);
  }

  /** Returns the first offset and the next offset of a queue. */
  QueueBounds bounds(QueueId queue);

  /**
   * Returns the offset for a time.
   *
   * @param upper if false, the first message stored at or after the time; if true, the last message
   *     stored at or before the time
   */
  long offsetAt(QueueId queue, long timeMs, boolean upper);

  /**
   * Reads up to 1 MiB of the messages at or after an offset as copies that need no closing, for
   * browsing. Offsets have gaps in a compacted topic. A message that the caller may not see is
   * returned without its contents; see {@link io.escrowmq.spi.protocol.messages.Withheld}.
   *
   * @param limit the maximum number of messages, at least 1
   */
  List<Message> look(QueueId queue, long fromOffset, int limit);

  /** Reads of messages without their bodies. */
  default HeaderReader headers() {
    return this::look;
  }

  /** The ids of the store, and the check of positions after a restore. */
  default PositionServices positions() {
    throw new BrokerException(
        ErrorCode.ILLEGAL_OPERATION,
        "this server does not know the history of its store",
        "Send the request to a broker.");
  }

  /** Returns the visible message at a position. */
  Optional<Message> at(long position);

  /** Finds messages by key or unique id. */
  MessageIndex.Answer find(MessageIndex.Query query);

  /**
   * Returns the age of the oldest message that a group can still receive from this broker: after an
   * offset reset, from the archive, as a retry, as a resent dead letter, or from a batch that a
   * relay keeps. A copy is as old as its original. The result may be too large, and is zero if
   * there is no message.
   *
   * @param topics the group's topics, besides those in which the group has offsets. The topic of
   *     sagas stands for the commands of all steps, which may share a table
   */
  default Duration oldestDeliverableAge(String consumerGroup, Set<String> topics) {
    throw new BrokerException(
        ErrorCode.ILLEGAL_OPERATION,
        "this server does not know the oldest message of a group",
        "Send the request to a broker.");
  }

  /**
   * Compares a consumer's checkpoint with the stored one, and returns the group to it if the
   * consumer's database has gone back in time.
   */
  default CheckpointResponse checkpoint(CheckpointRequest request) {
    throw new BrokerException(
        ErrorCode.ILLEGAL_OPERATION,
        "this server stores no checkpoints",
        "Send the request to a broker.");
  }

  /** The verification of the databases of receivers that use the SQL routines. */
  default VerificationServices verification() {
    throw new BrokerException(
        ErrorCode.ILLEGAL_OPERATION,
        "this server verifies no databases",
        "Send the request to a broker.");
  }

  /** Reads messages for a caller that needs only their offsets, times, ids and keys. Blocking. */
  interface HeaderReader {
    /**
     * Like {@link OffsetServices#look}, but bodies may be missing, and the call is not audited as a
     * read.
     */
    List<Message> look(QueueId queue, long fromOffset, int limit);
  }
}

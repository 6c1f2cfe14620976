package io.escrowmq.broker.filter;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;

/**
 * Keeps the messages whose delivery could create money from the groups with checkpoints: those
 * whose transactions a restored sender has lost, or may have lost. Thread-safe.
 */
public interface ReplayGate {

  long NO_LIMIT = Long.MAX_VALUE;

  /**
   * The decision on the messages of one read.
   *
   * @param limit the first offset that the reader must not pass yet
   * @param skipTo unless 0, the reader continues at this offset without a delivery
   * @param filter the reader's filter, without the messages that the group must not receive
   */
  record Screening(long limit, long skipTo, MessageFilter filter) {}

  /** The decision on a message whose lease has ended. */
  enum Redelivery {
    DELIVER,
    /** The lease stays due. The queue's waiting requests are woken for another attempt. */
    WAIT,
    WITHHOLD
  }

  /** Whether the group's reads of the queue need {@link #screen}. Does not block. */
  boolean screens(String group, QueueId queue);

  /**
   * Decides on the single messages of a read, and stores the records of those that it holds.
   * Blocks.
   *
   * @param fromOffset the offset at which the read began
   */
  Screening screen(
      String group, QueueId queue, long fromOffset, List<Message> messages, MessageFilter filter);

  /** May block. */
  Redelivery screenRedelivery(String group, Message message);

  /**
   * Returns the limit of a recent read. The queue's waiting requests are woken when that limit
   * ends. Does not block.
   */
  long limit(String group, QueueId queue);
}

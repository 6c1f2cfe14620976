package io.escrowmq.spi.protocol;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;

/**
 * Identifies one delivery of one message in a consumer's later requests.
 *
 * @param queue the message's queue
 * @param offset the message's offset in the queue
 * @param popTimeMs the delivery time from the pop response, in milliseconds since the epoch
 * @param generation the delivery number from the pop response. Generation and time together are
 *     unique per delivery, so a request about an older delivery has no effect
 */
public record Delivery(QueueId queue, long offset, long popTimeMs, int generation) {

  /** Returns the delivery of a message that a pop returned with this lease. */
  public static Delivery of(Message message, PopLease lease) {
    return new Delivery(
        message.queueId(), message.queueOffset(), lease.popTimeMs(), lease.generation());
  }

  /** The result of a request about a delivery. */
  public enum Outcome {
    /** The request, or an earlier one, has taken effect. */
    DONE,
    /** The message has since been redelivered or is about to be; nothing changed. */
    STALE,
    /** No message at this offset was ever delivered to the group; nothing changed. */
    UNKNOWN
  }
}

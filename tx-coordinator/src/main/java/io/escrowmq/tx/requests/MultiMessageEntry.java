package io.escrowmq.tx.requests;

import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.nio.ByteBuffer;

/**
 * A message to add to a multi-message transaction.
 *
 * @param transaction the handle that opening the transaction returned
 * @param sequence the producer's number of this message within the transaction, 0 to {@link
 *     JointServices#MAX_MESSAGES} - 1; messages of one queue appear in the order of their numbers
 * @param queue the queue in which the message appears when it is committed
 * @param properties the properties as the producer sent them; with topic and body, they distinguish
 *     a retried add from a different message with the same number
 * @param body the message body, read only for that comparison
 * @param deliverAtMs the earliest time of visibility after the commit, in milliseconds since the
 *     epoch; 0 for immediately
 * @param message the complete message, as consumers will see it; its topic and queue equal {@code
 *     queue}
 */
public record MultiMessageEntry(
    TxHandle transaction,
    String producerGroup,
    int sequence,
    QueueId queue,
    String properties,
    ByteBuffer body,
    long deliverAtMs,
    Message message) {

  public MultiMessageEntry {
    if (sequence < 0 || sequence >= JointServices.MAX_MESSAGES) {
      throw new IllegalArgumentException(
          "the sequence number of a message in a transaction must be 0 to %s: %s"
              .formatted(JointServices.MAX_MESSAGES - 1, sequence));
    }
    if (deliverAtMs < 0) {
      throw new IllegalArgumentException("deliverAtMs must not be negative: " + deliverAtMs);
    }
  }
}

package io.escrowmq.spi.protocol;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.util.Map;

/** A request or notification that the server initiates. */
public sealed interface ServerPush {

  /**
   * A check-back for an undecided transaction (RocketMQ remoting request 39).
   *
   * @param handle the handle that the client received when it sent the half message
   * @param message the half message with its real topic, queue and properties
   */
  record CheckTransaction(
      String producerGroup, TransactionHandle handle, String transactionId, Message message)
      implements ServerPush {}

  /** The group's membership has changed, so the client must rebalance (request 40). */
  record MembersChanged(String consumerGroup) implements ServerPush {}

  /**
   * An operator has reset the group's offsets in these queues of a topic, so the client must
   * discard its positions (request 220).
   *
   * @param elsewhere the offsets of the queues under other broker names, by name
   */
  record OffsetsReset(
      String topic,
      String consumerGroup,
      Map<QueueId, Long> offsets,
      Map<String, Map<QueueId, Long>> elsewhere)
      implements ServerPush {
    public OffsetsReset {
      offsets = Map.copyOf(offsets);
      elsewhere = Map.copyOf(elsewhere);
    }
  }

  /** The reply to a request-reply call of this client (request 326). */
  record Reply(String producerGroup, Message message) implements ServerPush {}
}

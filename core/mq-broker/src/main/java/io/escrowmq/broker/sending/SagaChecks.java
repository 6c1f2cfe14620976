package io.escrowmq.broker.sending;

import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.saga.coordinator.SagaInputMessage;
import io.escrowmq.saga.coordinator.SagaMessageParser;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Validates messages for the saga engine at send time, so that the sender gets the error before
 * committing its own transaction. Never blocks.
 */
public final class SagaChecks {
  private SagaChecks() {}

  /**
   * Returns the topics that a start message to {@link SagaDesk#TOPIC} names. Rejects the message if
   * one of them does not accept messages.
   */
  public static List<TopicConfig> targets(SendRequest request, TopicManager topicManager) {
    return read(request.body(), request.systemFlag()) instanceof SagaInputMessage.Start start
        ? start.topics().stream().map(topicManager::requireOpenForSend).toList()
        : List.of();
  }

  /**
   * Returns the topics that a saga start or step reply names; empty for a message that is not sent
   * to the saga topic.
   */
  public static List<String> topicsOf(
      String topic, ByteBuffer body, int systemFlag, TopicManager topicManager) {
    return topicManager.isSagaTopic(topic) ? topicsOf(body, systemFlag) : List.of();
  }

  /** Returns the topics that a saga start or step reply names. */
  public static List<String> topicsOf(ByteBuffer body, int systemFlag) {
    return read(body, systemFlag).topics();
  }

  /**
   * Parses a message body. Throws a {@link BrokerException} if the body is neither a saga start nor
   * a step reply.
   */
  private static SagaInputMessage read(ByteBuffer body, int systemFlag) {
    try {
      return SagaMessageParser.read(body, systemFlag);
    } catch (IllegalArgumentException e) {
      throw new BrokerException(
          ErrorCode.MESSAGE_ILLEGAL,
          SagaDesk.TOPIC
              + " accepts only saga starts, cancellations and step replies: "
              + e.getMessage(),
          "See docs/internals/formats/sagas.md for an example of each.",
          e);
    }
  }
}

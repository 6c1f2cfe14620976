package io.escrowmq.broker.sending;

import io.escrowmq.broker.topics.Topics;
import io.escrowmq.saga.coordinator.Event;
import io.escrowmq.saga.coordinator.EventReader;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Refuses at the door what the engine could not play, so that its sender hears of it before his own
 * commit. Never blocks.
 */
public final class SagaChecks {
  private SagaChecks() {}

  /**
   * The topics that a message to {@link SagaDesk#TOPIC} names as a start; refuses it if one of them
   * takes no messages.
   */
  public static List<TopicConfig> targets(SendRequest request, Topics topics) {
    return read(request.body(), request.systemFlag()) instanceof Event.Start start
        ? start.topics().stream().map(topics::requireOpenForSend).toList()
        : List.of();
  }

  /** What a body says; a {@link BrokerException} if it is neither a start nor an answer. */
  public static Event read(ByteBuffer body, int systemFlag) {
    try {
      return EventReader.read(body, systemFlag);
    } catch (IllegalArgumentException e) {
      throw new BrokerException(
          ErrorCode.MESSAGE_ILLEGAL,
          SagaDesk.TOPIC + " takes starts of sagas and answers of steps: " + e.getMessage(),
          "docs/formats/sagas.md has an example of each.",
          e);
    }
  }
}

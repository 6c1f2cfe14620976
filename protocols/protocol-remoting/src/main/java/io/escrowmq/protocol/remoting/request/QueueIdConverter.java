package io.escrowmq.protocol.remoting.request;

import io.escrowmq.protocol.remoting.request.RemotingRequest.QueueRef;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.QueueId;

/** Validates queue identifiers from requests, and converts them to JSON for responses. */
public final class QueueIdConverter {
  private QueueIdConverter() {}

  public static QueueId of(String topic, int queue) {
    if (queue < 0 || topic.isEmpty() || topic.length() > QueueId.MAX_TOPIC_LENGTH) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "invalid queue: number %s, topic name of %s characters".formatted(queue, topic.length()),
          "Use a queue number from the topic's route and a name of 1 to %s characters"
              .formatted(QueueId.MAX_TOPIC_LENGTH));
    }
    return new QueueId(topic, queue);
  }

  /** Converts a queue of this broker to JSON, as {@link QueueRef#json} does. */
  public static Object json(BrokerServices services, QueueId queue) {
    return new QueueRef(queue.topic(), services.identity().name(), queue.queue()).json();
  }
}

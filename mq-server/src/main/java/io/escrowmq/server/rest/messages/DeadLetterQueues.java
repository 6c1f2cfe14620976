package io.escrowmq.server.rest.messages;

import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** Finds the queues that hold the dead letters of a group. */
final class DeadLetterQueues {

  private DeadLetterQueues() {}

  /** Returns the queues of a dead-letter topic. */
  static List<QueueId> of(TopicConfig deadLetterTopic) {
    return IntStream.range(0, Math.max(deadLetterTopic.readQueues(), deadLetterTopic.writeQueues()))
        .mapToObj(number -> new QueueId(deadLetterTopic.name(), number))
        .toList();
  }

  /**
   * Returns the dead-letter queues of a group; none if the group never had dead letters. Rejects
   * the request if the group does not exist.
   */
  static List<QueueId> of(BrokerResolver brokers, String group) {
    Optional<TopicConfig> topic =
        brokers.current().topics().configured(TopicNames.deadLetterOf(group));
    if (topic.isEmpty()) {
      brokers.requireGroup(group);
    }
    return topic.map(DeadLetterQueues::of).orElse(List.of());
  }
}

package io.escrowmq.server.rest.messages;

import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.server.rest.NotFound;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Finds the queues that hold the dead letters of a group.
 */
final class LetterQueues {

  private LetterQueues() {}

  /**
   * Returns the queues of a dead-letter topic.
   */
  static List<QueueId> of(TopicConfig letters) {
    return IntStream.range(0, Math.max(letters.readQueues(), letters.writeQueues()))
        .mapToObj(number -> new QueueId(letters.name(), number))
        .toList();
  }

  /**
   * Returns the dead-letter queues of a group; none if the group never had dead letters. Rejects the request if the group does not exist.
   */
  static List<QueueId> of(BrokerServices door, String group) {
    return door.topics()
        .configured(TopicNames.deadLetterOf(group))
        .map(LetterQueues::of)
        .orElseGet(() -> {
          if (door.topics().configured(TopicNames.retryOf(group)).isEmpty()) {
            throw NotFound.group(group);
          }
          return List.of();
        });
  }
}

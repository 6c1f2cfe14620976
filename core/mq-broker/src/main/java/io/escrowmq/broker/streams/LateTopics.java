package io.escrowmq.broker.streams;

import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.stream.coordinator.LateEvents;
import java.util.Map;

/**
 * The topics in which applications keep their late events. The broker creates them regardless of
 * the auto-creation setting, and marks each with its application, which then needs no permission to
 * write it. An existing topic of the same name may belong to other senders, and gets no mark.
 * Thread-safe.
 */
public final class LateTopics {

  private final TopicManager topics;
  private final int queues;

  LateTopics(TopicManager topics, int queues) {
    this.topics = topics;
    this.queues = queues;
  }

  /** Returns the configuration of a new topic for an application's late events. */
  public static TopicConfig configOf(String application, int queues) {
    TopicConfig plain = TopicConfig.of(LateEvents.topicOf(application), queues);
    return new TopicConfig(
        plain.name(),
        queues,
        queues,
        plain.permission(),
        0,
        false,
        Map.of(TopicAttributes.LATE_EVENTS_OF, application));
  }

  /** Whether the topic has the application's mark, or will get it. Does not block. */
  boolean isOwnedBy(String application) {
    return topics
        .onAnyShard(LateEvents.topicOf(application))
        .map(it -> application.equals(it.attributes().get(TopicAttributes.LATE_EVENTS_OF)))
        .orElse(true);
  }

  /** Creates the application's topic on this shard, if it is missing. Blocks. */
  void ensure(String application) {
    if (topics.find(LateEvents.topicOf(application)) == null) {
      topics.awaitCreation(topics.ensure(configOf(application, queues)));
    }
  }
}

package io.escrowmq.broker.topics;

import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Resolves the names that have a route although they were not created as topics.
 *
 * @param knownGroup tests whether a consumer group exists, which implies that its retry topic
 *     exists
 */
record VirtualTopicRoutes(BrokerSettings settings, Predicate<String> knownGroup) {

  /** The number of queues of system topics and group topics. */
  static final int INTERNAL_QUEUES = 1;

  /** The permissions of the auto-creation template. */
  static final int TEMPLATE_PERMISSION = TopicConfig.READ | TopicConfig.WRITE | TopicConfig.INHERIT;

  /**
   * The topics that always have a route. The route of {@link JointServices#TOPIC} lets a producer
   * find every broker that may send it check-backs, without permission to list brokers.
   */
  private static final Set<String> ALWAYS_ROUTED =
      Set.of(JointServices.TOPIC, SagaDesk.TOPIC, TopicNames.TRACE, TopicNames.SELF_TEST);

  Optional<TopicConfig> route(String topic) {
    if (topic.equals(TopicNames.TEMPLATE)) {
      return settings.topics().autoCreate()
          ? Optional.of(virtual(topic, settings.topics().queues()))
          : Optional.empty();
    }
    // A client requests the route of its retry topic before its first heartbeat, and then not again
    // for 30 s. If that heartbeat will create the group, return the route immediately; otherwise
    // the first retries would be delayed.
    boolean groupTopic =
        TopicNames.isRetry(topic)
            && (settings.topics().autoCreate() || knownGroup.test(TopicNames.groupOf(topic)));
    if (isOwn(topic) || groupTopic || ALWAYS_ROUTED.contains(topic)) {
      return Optional.of(TopicConfig.of(topic, INTERNAL_QUEUES));
    }
    return Optional.empty();
  }

  /**
   * Whether the name is that of the cluster, the broker or the cluster's reply topic. Tools find
   * clusters and brokers by these names.
   */
  boolean isOwn(String topic) {
    return topic.equals(settings.cluster())
        || topic.equals(settings.name())
        || topic.equals(TopicNames.replyOf(settings.cluster()));
  }

  private static TopicConfig virtual(String topic, int queues) {
    return new TopicConfig(topic, queues, queues, TEMPLATE_PERMISSION, 0, false, Map.of());
  }
}

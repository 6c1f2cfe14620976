package io.escrowmq.migration;

import io.escrowmq.migration.SourceSnapshot.BrokerSnapshot;
import java.util.HashSet;
import java.util.Set;
import org.apache.rocketmq.common.MixAll;
import org.apache.rocketmq.common.topic.TopicValidator;

/** Classifies the source's topic and group names as system, application or group-owned names. */
final class SourceNames {

  static final String RETRY = MixAll.RETRY_GROUP_TOPIC_PREFIX;
  static final String DEAD_LETTERS = MixAll.DLQ_GROUP_TOPIC_PREFIX;

  private static final Set<String> SYSTEM_TOPICS =
      Set.of(
          "DefaultHeartBeatSyncerTopic",
          "CHECKPOINT_TOPIC",
          TopicValidator.RMQ_SYS_BENCHMARK_TOPIC,
          TopicValidator.RMQ_SYS_TRACE_TOPIC);

  private static final Set<String> SYSTEM_GROUPS =
      Set.of(
          MixAll.TOOLS_CONSUMER_GROUP,
          MixAll.SCHEDULE_CONSUMER_GROUP,
          MixAll.FILTERSRV_CONSUMER_GROUP,
          MixAll.MONITOR_CONSUMER_GROUP,
          MixAll.SELF_TEST_CONSUMER_GROUP,
          MixAll.ONS_HTTP_PROXY_GROUP,
          MixAll.CID_ONSAPI_PERMISSION_GROUP,
          MixAll.CID_ONSAPI_OWNER_GROUP,
          MixAll.CID_ONSAPI_PULL_GROUP);

  private final Set<String> groups = new HashSet<>();
  private final Set<String> routes = new HashSet<>();

  SourceNames(SourceSnapshot source) {
    for (BrokerSnapshot broker : source.brokers()) {
      groups.addAll(broker.groups().keySet());
      // RocketMQ creates a system topic named after each broker, and one named after each cluster.
      routes.add(broker.broker().name());
    }
    routes.addAll(source.clusters());
    source.clusters().forEach(cluster -> routes.add(cluster + "_" + MixAll.REPLY_TOPIC_POSTFIX));
  }

  /** The purpose of a topic. */
  sealed interface Kind {
    /** A system topic. */
    record Internal() implements Kind {}

    /** An application topic. */
    record Plain() implements Kind {}

    /** Retries or dead letters of a group. */
    record OfGroup(String group, boolean deadLetters) implements Kind {}

    /** Retries of an unknown group, or of a group that consumes by POP. */
    record UnknownRetry() implements Kind {}
  }

  Kind kind(String topic) {
    if (isInternal(topic)) {
      return new Kind.Internal();
    }
    boolean deadLetters = topic.startsWith(DEAD_LETTERS);
    if (!deadLetters && !topic.startsWith(RETRY)) {
      return new Kind.Plain();
    }
    String group = topic.substring((deadLetters ? DEAD_LETTERS : RETRY).length());
    if (isSystemGroup(group)) {
      return new Kind.Internal();
    }
    return deadLetters || groups.contains(group)
        ? new Kind.OfGroup(group, deadLetters)
        : new Kind.UnknownRetry();
  }

  private boolean isInternal(String topic) {
    return TopicValidator.isSystemTopic(topic)
        || SYSTEM_TOPICS.contains(topic)
        || routes.contains(topic)
        || MixAll.isLmq(topic);
  }

  static boolean isSystemGroup(String group) {
    return SYSTEM_GROUPS.contains(group) || MixAll.isSysConsumerGroup(group);
  }
}

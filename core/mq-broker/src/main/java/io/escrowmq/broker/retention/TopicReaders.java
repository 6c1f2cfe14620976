package io.escrowmq.broker.retention;

import io.escrowmq.broker.members.MembershipService;
import io.escrowmq.broker.offsets.ClusterReaders;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.LinkServices;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.storage.QueueId;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A snapshot of the groups that read each topic, and of their offsets. A group reads a topic if it
 * has an offset there, on any shard, or a push consumer that subscribes to it. A group without an
 * offset in a queue counts as having read nothing there. The offsets of broadcasting members are
 * known only to those members.
 */
final class TopicReaders {

  private final Map<String, Map<String, Map<QueueId, Long>>> byTopic = new HashMap<>();

  private final Set<String> broadcast = new HashSet<>();

  private final Set<String> subscribed = new HashSet<>();
  private final Set<String> keeping;

  private TopicReaders(Set<String> keeping) {
    this.keeping = keeping;
  }

  /** Takes a snapshot for the given topics, from offsets by group that cover these topics. */
  static TopicReaders of(
      Set<String> topics,
      MembershipService.Registry registry,
      Map<String, Map<QueueId, Long>> all,
      ClusterReaders cluster) {
    TopicReaders readers = new TopicReaders(registry.table().keepingUnfinished());
    for (String topic : topics) {
      // A link protects its own messages, on the shards that it reads.
      cluster.groupsOf(topic).stream()
          .filter(it -> registry.table().contains(it) && !it.startsWith(LinkServices.GROUP_PREFIX))
          .forEach(group -> readers.offsets(topic, group));
    }

    for (GroupConfig group : registry.table().list()) {
      String name = group.name();
      all.getOrDefault(name, Map.of())
          .forEach((queue, offset) -> {
            if (topics.contains(queue.topic())) {
              readers.offsets(queue.topic(), name).put(queue, offset);
            }
          });
      registry.consumers().all(name).forEach(it -> readers.add(it.membership(), topics));
      if (topics.contains(TopicNames.retryOf(name))) {
        readers.offsets(TopicNames.retryOf(name), name);
      }
    }
    return readers;
  }

  /** A pull consumer may keep its offsets itself, so its subscription makes no reader. */
  private void add(Heartbeat.Consumer member, Set<String> topics) {
    for (Subscription subscription : member.subscriptions()) {
      subscribed.add(subscription.topic());
      if (member.model() == Heartbeat.MessageModel.BROADCASTING) {
        broadcast.add(subscription.topic());
      } else if (topics.contains(subscription.topic())
          && member.type() != Heartbeat.ConsumeType.ACTIVELY) {
        offsets(subscription.topic(), member.group());
      }
    }
  }

  /**
   * Returns the offsets of each group that reads the topic. Queues in which a group has no offset
   * are absent.
   */
  Map<String, Map<QueueId, Long>> of(String topic) {
    return byTopic.getOrDefault(topic, Map.of());
  }

  /** Like {@link #of(String)}, for the groups that keep their unfinished messages. */
  Map<String, Map<QueueId, Long>> keepersOf(String topic) {
    Map<String, Map<QueueId, Long>> keepers = new HashMap<>(of(topic));
    keepers.keySet().removeIf(it -> !keeping.contains(it));
    return keepers;
  }

  /** Whether a group counts as a topic's reader without having an offset on this shard. */
  boolean hasReaderWithoutOffsets() {
    return byTopic.values().stream().flatMap(it -> it.values().stream()).anyMatch(Map::isEmpty);
  }

  /** Returns the topics that a group reads, except retry topics. */
  Stream<String> topicsOf(String group) {
    return byTopic.keySet().stream()
        .filter(it -> !TopicNames.isRetry(it) && of(it).containsKey(group));
  }

  /** Whether any group reads the topic, or any consumer subscribes to it. */
  boolean hasAny(String topic) {
    return !of(topic).isEmpty() || subscribed.contains(topic);
  }

  /** Whether the topic has a broadcasting consumer, whose offsets the broker does not know. */
  boolean isBroadcast(String topic) {
    return broadcast.contains(topic);
  }

  /**
   * Returns the offset up to which all groups have read, or empty if the queue has no readers or
   * the offset is unknown.
   */
  OptionalLong readUntil(QueueId queue) {
    if (isBroadcast(queue.topic())) {
      return OptionalLong.empty();
    }
    Collection<Map<QueueId, Long>> readers = of(queue.topic()).values();
    return readers.stream().mapToLong(offsets -> offsets.getOrDefault(queue, 0L)).min();
  }

  /** Like {@link #readUntil}, but without the groups whose messages retention moves into blocks. */
  OptionalLong dispensableUntil(QueueId queue) {
    return readUntil(queue).isEmpty()
        ? OptionalLong.empty()
        : OptionalLong.of(
            of(queue.topic()).entrySet().stream()
                .filter(it -> !keeping.contains(it.getKey()))
                .mapToLong(it -> it.getValue().getOrDefault(queue, 0L))
                .reduce(Long.MAX_VALUE, Math::min));
  }

  private Map<QueueId, Long> offsets(String topic, String group) {
    return byTopic
        .computeIfAbsent(topic, _ -> new HashMap<>())
        .computeIfAbsent(group, _ -> new HashMap<>());
  }
}

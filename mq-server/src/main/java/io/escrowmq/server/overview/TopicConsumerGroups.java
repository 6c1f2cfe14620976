package io.escrowmq.server.overview;

import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.storage.QueueId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Finds the consumer groups that subscribe to topics or have offsets in them. */
public final class TopicConsumerGroups {

  private TopicConsumerGroups() {}

  /**
   * Returns the groups of each given topic, sorted by name. Topics without groups are omitted.
   * Blocks.
   */
  public static Map<String, List<String>> of(GroupDirectory groups, Set<String> topics) {
    Map<String, Set<String>> found = new HashMap<>();
    groups
        .progress()
        .ofTopics(topics)
        .forEach((group, offsets) -> {
          for (QueueId queue : offsets.keySet()) {
            add(found, topics, queue.topic(), group);
          }
        });
    for (GroupConfig group : groups.list()) {
      if (!VisibleGroups.isVisible(groups, group.name())) {
        found.values().forEach(names -> names.remove(group.name()));
        continue;
      }
      for (GroupDirectory.Consumer member : groups.consumers(group.name())) {
        for (Subscription subscription : member.membership().subscriptions()) {
          add(found, topics, subscription.topic(), group.name());
        }
      }
    }
    Map<String, List<String>> readers = new HashMap<>();
    found.forEach((topic, names) -> readers.put(topic, List.copyOf(names)));
    return readers;
  }

  private static void add(
      Map<String, Set<String>> found, Set<String> topics, String topic, String group) {
    if (topics.contains(topic)) {
      found.computeIfAbsent(topic, _ -> new TreeSet<>()).add(group);
    }
  }
}

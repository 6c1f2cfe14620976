package io.escrowmq.broker.topics;

import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueListing;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Lists the queues that ever had a message. A topic whose number of queues was reduced has messages
 * beyond its configured queues. Each call scans all queues of the store, and blocks.
 */
public final class StoredQueues {

  private StoredQueues() {}

  public static List<QueueId> of(MessageLog log, String topic) {
    return byTopic(log, Set.of(topic)).getOrDefault(topic, List.of());
  }

  /** Returns the queues of each given topic; an empty list for a topic that never had a message. */
  public static Map<String, List<QueueId>> byTopic(MessageLog log, Set<String> topics) {
    Map<String, List<QueueId>> found = new HashMap<>();
    topics.forEach(topic -> found.put(topic, List.of()));
    if (!topics.isEmpty()) {
      found.putAll(
          QueueListing.all(log)
              .filter(it -> topics.contains(it.topic()))
              .collect(Collectors.groupingBy(QueueId::topic)));
    }
    return found;
  }
}

package io.escrowmq.broker.topics;

import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Lists the queues that ever had a message. A topic whose number of queues was reduced has messages
 * beyond its configured queues. Each call scans all queues of the store, and blocks.
 */
public final class StoredQueues {
  private static final int PAGE_SIZE = 1000;

  private StoredQueues() {}

  public static List<QueueId> of(MessageLog log, String topic) {
    return byTopic(log, Set.of(topic)).getOrDefault(topic, List.of());
  }

  /** Returns an entry for each given topic. */
  public static Map<String, List<QueueId>> byTopic(MessageLog log, Set<String> topics) {
    Map<String, List<QueueId>> found = new HashMap<>();
    topics.forEach(topic -> found.put(topic, new ArrayList<>()));
    List<QueueId> page = topics.isEmpty() ? List.of() : log.queues(Optional.empty(), PAGE_SIZE);
    while (!page.isEmpty()) {
      for (QueueId queue : page) {
        List<QueueId> ofTopic = found.get(queue.topic());
        if (ofTopic != null) {
          ofTopic.add(queue);
        }
      }
      page = log.queues(Optional.of(page.getLast()), PAGE_SIZE);
    }
    return found;
  }
}

package io.escrowmq.server.overview;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/**
 * Counts the messages in a topic's queues that at least one consumer group has not received. If no
 * group reads the topic, all messages count. Not thread-safe.
 */
public record TopicBacklog(
    BrokerServices broker, String topic, Collection<Map<QueueId, Long>> readers) {

  /** Reads the current offsets of the topic's groups. Blocks. */
  public static TopicBacklog of(BrokerServices broker, String topic) {
    Map<String, Map<QueueId, Long>> groups = broker.operations().groups().progress().ofTopic(topic);
    return new TopicBacklog(broker, topic, List.copyOf(groups.values()));
  }

  /**
   * Returns the number of messages in the queue that some group has not received yet, or all of
   * them if no group reads the topic.
   */
  public long inQueue(int number) {
    QueueId queue = new QueueId(topic, number);
    QueueBounds bounds = broker.offsets().bounds(queue);
    long read =
        readers.stream()
            .mapToLong(offsets -> offsets.getOrDefault(queue, bounds.min()))
            .min()
            .orElse(bounds.min());
    return bounds.max() - Math.clamp(read, bounds.min(), bounds.max());
  }
}

package io.escrowmq.broker.catalog;

import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A topic with its placement.
 *
 * @param configs the configuration on each shard that has queues of the topic, as routes show it:
 *     outside the placement, queues are only readable
 */
public record PlacedTopic(TopicLayout layout, SortedMap<Integer, TopicConfig> configs) {
  public int layoutVersion() {
    return layout.version();
  }

  /** Returns the number of write queues on each shard of the layout. */
  public SortedMap<Integer, Integer> writeQueues() {
    SortedMap<Integer, Integer> queues = new TreeMap<>();
    layout.shards().forEach(shard -> queues.put(shard, layout.queuesOf(shard)));
    return queues;
  }
}

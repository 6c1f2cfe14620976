package io.escrowmq.broker.offsets;

import io.escrowmq.broker.runtime.PeerShards;
import io.escrowmq.spi.protocol.GroupProgress;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/** Finds the groups that read a topic on any shard of the cluster. Thread-safe; blocks. */
public final class ClusterReaders {
  private final GroupProgress progress;
  private final PeerShards peers;

  public ClusterReaders(GroupProgress progress, PeerShards peers) {
    this.progress = progress;
    this.peers = peers;
  }

  /**
   * Returns each group's offsets on this shard. An empty map stands for the groups with offsets
   * only on other shards, such as a group that was stopped before the topic came to this shard.
   */
  public Collection<Map<QueueId, Long>> offsetsIn(String topic) {
    Map<String, Map<QueueId, Long>> local = progress.ofTopic(topic);
    List<Map<QueueId, Long>> all = new ArrayList<>(local.values());
    if (!local.isEmpty()
        && IntStream.range(0, peers.count())
            .anyMatch(it -> it != peers.self() && mayHaveOthers(it, topic, local.keySet()))) {
      all.add(Map.of());
    }
    return all;
  }

  private boolean mayHaveOthers(int shard, String topic, Set<String> known) {
    try {
      return !known.containsAll(OffsetTable.groupsIn(peers.tables(shard), topic));
    } catch (StorageException _) {
      // Counting the messages as unread keeps them.
      return true;
    }
  }
}

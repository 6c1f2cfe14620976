package io.escrowmq.broker.admin;

import io.escrowmq.broker.catalog.CatalogImage;
import io.escrowmq.broker.catalog.PlacedTopic;
import io.escrowmq.broker.offsets.OffsetTable;
import io.escrowmq.broker.runtime.PeerShards;
import io.escrowmq.broker.streams.StreamEngine;
import io.escrowmq.spi.protocol.LinkServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.Tables;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a topic's groups at the first message when a resize brings the topic to this shard. A
 * stopped group would otherwise show no lag here, and could start at the end like a new group.
 */
public final class AddedQueueInitializer {
  private static final Logger LOG = LoggerFactory.getLogger(AddedQueueInitializer.class);

  private final PeerShards peers;
  private final MessageLog log;
  private final OffsetTable offsets;

  public AddedQueueInitializer(PeerShards peers, MessageLog log, OffsetTable offsets) {
    this.peers = peers;
    this.log = log;
    this.offsets = offsets;
  }

  /** Stores the offsets. Idempotent; blocks. */
  public void beforeCatalogChange(CatalogImage applied, CatalogImage next) {
    for (String topic : applied.topicsComingTo(peers.self())) {
      next.topic(topic).ifPresent(it -> initialize(it, next));
    }
  }

  private void initialize(PlacedTopic placed, CatalogImage catalog) {
    TopicConfig topic = placed.configs().get(peers.self());
    if (topic == null) {
      return;
    }
    Map<QueueId, Long> first = new HashMap<>();
    for (int number = 0; number < topic.readQueues(); number++) {
      QueueId queue = new QueueId(topic.name(), number);
      first.put(queue, log.bounds(queue).min());
    }
    placed.configs().keySet().stream()
        .filter(shard -> shard != peers.self())
        .flatMap(shard -> groupsOn(shard, topic.name()).stream())
        .distinct()
        .filter(group -> catalog.group(group).isPresent())
        .forEach(group -> offsets.initialize(group, topic.name(), first));
  }

  /** Omits streams and links, which set their own offsets. */
  private Set<String> groupsOn(int shard, String topic) {
    try {
      Tables tables = peers.tables(shard);
      Set<String> groups = new TreeSet<>(OffsetTable.groupsIn(tables, topic));
      groups.removeAll(StreamEngine.applicationsIn(tables));
      groups.removeIf(it -> it.startsWith(LinkServices.GROUP_PREFIX));
      return groups;
    } catch (StorageException e) {
      // Waiting for that shard would also hold back every later revocation.
      LOG.warn("cannot read the groups of topic {} on shard {}: {}", topic, shard, e.getMessage());
      return Set.of();
    }
  }
}

package io.escrowmq.broker.compaction;

import io.escrowmq.broker.blocks.BlockHeader;
import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.runtime.QueueMessages;
import io.escrowmq.broker.topics.CleanupPolicy;
import io.escrowmq.broker.topics.CompactionPolicy;
import io.escrowmq.broker.topics.QueueSelector;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.CompactionReport;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Finds the compacted topics in which a key has messages in its own queue and a value in another
 * queue. Compaction never removes such a value, so it becomes one of the oldest messages of its
 * queue, and only those are sampled. One thread inspects; {@link #topicsWithSplitKeys} is
 * thread-safe.
 */
public final class SplitKeyDetector implements CompactionReport {
  private static final int SAMPLED_MESSAGES = 1_024;
  private static final Duration INTERVAL = Duration.ofHours(1);

  private final BlockStorage storage;
  private final TopicManager topics;
  private final TimeSource time;
  private final Map<String, Inspection> inspections = new ConcurrentHashMap<>();

  private record Inspection(long atMs, boolean split) {}

  public SplitKeyDetector(BlockStorage storage, TopicManager topics, TimeSource time) {
    this.storage = storage;
    this.topics = topics;
    this.time = time;
  }

  /** Returns the topics in which the last inspection found a split key, sorted. */
  @Override
  public List<String> topicsWithSplitKeys() {
    return inspections.entrySet().stream()
        .filter(it -> it.getValue().split())
        .map(Map.Entry::getKey)
        .sorted()
        .toList();
  }

  /** Forgets the topics that are deleted or no longer compacted. */
  public void removeObsolete() {
    inspections.keySet().removeIf(it -> topics.cleanupPolicyOf(it).compaction().isEmpty());
  }

  /** Inspects a compacted topic once an hour, and a reported topic at every call. Blocks. */
  public void inspect(String name) {
    TopicConfig topic = topics.find(name);
    Inspection last = inspections.get(name);
    long nowMs = time.steadyMs();
    if (topic != null
        && (last == null || last.split() || nowMs - last.atMs() >= INTERVAL.toMillis())) {
      CleanupPolicy.of(topic)
          .keySource()
          .ifPresent(
              keys -> inspections.put(name, new Inspection(nowMs, hasSplitKey(topic, keys))));
    }
  }

  private boolean hasSplitKey(TopicConfig topic, CompactionPolicy.KeySource source) {
    return topic.readQueues() > 1
        && misplacedKeys(topic, source).entrySet().stream()
            .anyMatch(
                it -> hasAnyKey(new QueueId(topic.name(), it.getKey()), it.getValue(), source));
  }

  /** Returns the sampled keys with a value outside their own queue, by their own queue. */
  private Map<Integer, Set<String>> misplacedKeys(
      TopicConfig topic, CompactionPolicy.KeySource source) {
    Map<Integer, Set<String>> misplaced = new HashMap<>();
    for (QueueId queue : topics.readQueues(topic.name())) {
      QueueMessages.between(storage.log(), queue, 0, storage.extent(queue).endOffset())
          .limit(SAMPLED_MESSAGES)
          .filter(it -> !CompactionPolicy.isTombstone(it))
          .map(Message::propertiesText)
          .forEach(properties -> {
            int own =
                topics
                    .queueSelector()
                    .select(topic, properties, QueueSelector.ANY_QUEUE)
                    .orElse(queue.queue());
            if (own != queue.queue()) {
              source
                  .keyOf(properties)
                  .ifPresent(misplaced.computeIfAbsent(own, _ -> new HashSet<>())::add);
            }
          });
    }
    return misplaced;
  }

  private boolean hasAnyKey(QueueId queue, Set<String> keys, CompactionPolicy.KeySource source) {
    Set<Integer> hashes = keys.stream().map(BlockHeader::hashOf).collect(Collectors.toSet());
    return storage
        .messagesOfBlocks(queue, block -> block.hasKeyHash(hashes::contains))
        .anyMatch(it -> source.keyOf(it.propertiesText()).filter(keys::contains).isPresent());
  }
}

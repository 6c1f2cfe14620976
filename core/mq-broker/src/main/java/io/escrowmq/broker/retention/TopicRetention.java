package io.escrowmq.broker.retention;

import io.escrowmq.broker.blocks.BlockQueue;
import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.topics.CleanupPolicy;
import io.escrowmq.broker.topics.StoredQueues;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.RetentionPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/**
 * Enforces the age and size limits of topics that have their own limits. Also applies the store's
 * maximum age to the blocks of other topics, because the engine's retention does not cover blocks.
 * Blocks on storage I/O.
 */
public final class TopicRetention {

  private final BlockStorage storage;
  private final TopicManager topics;
  private final RetentionClock clock;
  private final QueueReaders readers;
  private final RetentionPolicy store;
  private final TopicSizes sizes;
  private final GroupRetention groups;

  /** The topics in which groups needed expired messages when retention last succeeded there. */
  private final Set<String> neededTopics = new HashSet<>();

  public TopicRetention(
      BlockStorage storage,
      TopicManager topics,
      RetentionClock clock,
      QueueReaders readers,
      RetentionPolicy store,
      TopicSizes sizes,
      GroupRetention groups) {
    this.storage = storage;
    this.topics = topics;
    this.clock = clock;
    this.readers = readers;
    this.store = store;
    this.sizes = sizes;
    this.groups = groups;
  }

  TopicManager topics() {
    return topics;
  }

  RetentionClock clock() {
    return clock;
  }

  QueueReaders readers() {
    return readers;
  }

  RetentionPolicy store() {
    return store;
  }

  GroupRetention groups() {
    return groups;
  }

  TopicSizes sizes() {
    return sizes;
  }

  /** Lists the queues of the topics that have their own policy. */
  Map<String, List<QueueId>> customQueues() {
    return StoredQueues.byTopic(
        storage.log(),
        topics.list().stream()
            .filter(topic -> CleanupPolicy.of(topic).isCustom())
            .map(TopicConfig::name)
            .collect(Collectors.toSet()));
  }

  /**
   * Runs one retention pass.
   *
   * @param custom the result of {@link #customQueues}
   * @param runner runs the work for one topic, given its description, and handles a failure
   */
  void run(Map<String, List<QueueId>> custom, BiConsumer<String, Runnable> runner) {
    if (!custom.isEmpty()) {
      topics.requireRetentionGuard();
    }
    Map<String, List<QueueId>> queues = new HashMap<>(custom);
    for (BlockQueue blocks : storage.queuesWithBlocks()) {
      QueueId queue = blocks.id();
      if (!custom.containsKey(queue.topic())) {
        queues.computeIfAbsent(queue.topic(), _ -> new ArrayList<>()).add(queue);
      }
    }
    Set<String> measured = new HashSet<>();
    queues.forEach((topic, ofTopic) -> {
      CleanupPolicy policy = topics.cleanupPolicyOf(topic);
      runner.accept(
          "applying the retention of topic " + topic, () -> enforce(topic, ofTopic, policy));
      if (policy.maxBytes().isPresent()) {
        measured.add(topic);
      }
    });
    sizes.retainOnly(measured);
    neededTopics.retainAll(queues.keySet());
    runner.accept("marking the messages that groups keep", () -> groups.markKept(neededTopics));
  }

  /** Returns the first offset of the queue whose message was stored at or after the time. */
  static long firstOffsetSince(MessageLog log, QueueId queue, long timeMs) {
    QueueBounds bounds = log.bounds(queue);
    return bounds.size() == 0 || timeMs <= 0 ? bounds.min() : log.offsetAt(queue, timeMs);
  }

  private void enforce(String topic, List<QueueId> queues, CleanupPolicy policy) {
    Optional<Duration> maxAge =
        policy.effectiveMaxAge(storage.archive().defaultPolicy(topic, store));
    if (maxAge.isPresent() && expire(topic, queues, maxAge.get(), policy)) {
      neededTopics.add(topic);
    } else {
      neededTopics.remove(topic);
    }
    if (policy.maxBytes().isPresent()) {
      limitSize(topic, queues, policy);
    }
  }

  /** Returns whether groups need expired messages of the topic. */
  private boolean expire(String topic, List<QueueId> queues, Duration age, CleanupPolicy policy) {
    long beforeMs = clock.storedBefore(age);
    Map<QueueId, Long> offsets = new HashMap<>();
    queues.forEach(queue -> offsets.put(queue, firstOffsetSince(storage.log(), queue, beforeMs)));
    Map<QueueId, Long> needed = policy.maxAge().isEmpty() ? groups.neededFrom(offsets) : Map.of();
    offsets.putAll(needed);
    trim(topic, policy, offsets);
    return !needed.isEmpty();
  }

  private void limitSize(String topic, List<QueueId> queues, CleanupPolicy policy) {
    Map<QueueId, List<SizeSpan>> spans = new HashMap<>();
    queues.forEach(queue -> spans.put(queue, sizes.measure(queue)));
    SizeLimitPlanner planner = new SizeLimitPlanner(spans, policy.maxBytes().orElseThrow());
    sizes.countDeleted(trim(topic, policy, planner.plan(storage.log())));
    sizes.setLastBytes(topic, planner.remainingBytes());
  }

  /** Returns the number of deleted messages. */
  private long trim(String topic, CleanupPolicy policy, Map<QueueId, Long> newMinOffsets) {
    List<Mutation> trims = new ArrayList<>();
    Map<QueueId, QueueBounds> deleted = new HashMap<>();
    Map<QueueId, Long> kept = readers.keptFrom(newMinOffsets);
    newMinOffsets.forEach((queue, expiredBelow) -> {
      long first = Math.min(expiredBelow, kept.getOrDefault(queue, expiredBelow));
      long min = storage.log().bounds(queue).min();
      if (first > min) {
        trims.add(new Mutation.Trim(queue, first));
        deleted.put(queue, new QueueBounds(min, first));
      }
    });
    // The policy is checked again, because measuring can take minutes, during which an operator may
    // have corrected the limit.
    if (deleted.isEmpty() || !policy.equals(topics.cleanupPolicyOf(topic))) {
      return 0;
    }
    readers.beforeDeletion(
        deleted.entrySet().stream()
            .collect(Collectors.toMap(Map.Entry::getKey, it -> it.getValue().max())));
    StoreWrites.inChunks(storage, trims);
    readers.forgotten(deleted);
    return deleted.values().stream().mapToLong(QueueBounds::size).sum();
  }
}

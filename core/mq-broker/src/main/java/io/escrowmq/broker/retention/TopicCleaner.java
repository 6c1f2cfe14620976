package io.escrowmq.broker.retention;

import io.escrowmq.broker.blocks.BlockQueue;
import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.compaction.QueueCompactor;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.MessageLookups;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.topics.CleanupPolicy;
import io.escrowmq.broker.topics.CompactionPolicy;
import io.escrowmq.broker.topics.StoredQueues;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.RetentionReport.TopicBacklog;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the topics' own cleanup policies. A pass runs compaction first and the age and size
 * limits afterwards, because a size limit must not act on a size that compaction has since reduced.
 * One thread runs the passes; the other methods are thread-safe.
 */
public final class TopicCleaner implements BrokerFeature {

  private static final Logger LOG = LoggerFactory.getLogger(TopicCleaner.class);

  /** After this time a pass starts no further compaction round, so that retention also runs. */
  private static final Duration MAX_COMPACTION_TIME = Duration.ofMinutes(1);

  private static final int KEY_MAP_HEAP_DIVISOR = 12;

  private final BlockStorage storage;
  private final TopicManager topics;
  private final RetentionClock clock;
  private final QueueReaders readers;
  private final RetentionPolicy store;
  private final TopicSizes sizes;
  private final GroupRetention groups;
  private final BacklogQuotas backlogs;
  private final TimeSource time;
  private final QueueCompactor compactor;

  /** The queues that wait for compaction, in order. The order is kept from one pass to the next. */
  private final SequencedSet<QueueId> waiting = new LinkedHashSet<>();

  private final Set<String> failedInPass = new HashSet<>();
  private volatile Set<String> failedInLastPass = Set.of();
  private final LongAdder removedMessages = new LongAdder();
  private volatile boolean closed;

  public TopicCleaner(
      BlockStorage storage,
      TopicManager topics,
      RetentionClock clock,
      QueueReaders readers,
      RetentionPolicy store,
      TopicSizes sizes,
      GroupRetention groups,
      BacklogQuotas backlogs,
      TimeSource time) {
    this.storage = storage;
    this.topics = topics;
    this.clock = clock;
    this.readers = readers;
    this.store = store;
    this.sizes = sizes;
    this.groups = groups;
    this.backlogs = backlogs;
    this.time = time;
    this.compactor =
        new QueueCompactor(
            storage,
            clock,
            groups::neededFrom,
            Runtime.getRuntime().maxMemory() / KEY_MAP_HEAP_DIVISOR);
  }

  /**
   * Hooks into the engine's retention, so that it respects the consumers' positions, and so that
   * messages with a longer retention move into blocks first. Closing the registration also cancels
   * running work.
   */
  public Registration start(QueueReaders consumers) {
    completeInterruptedRounds();
    guardRetention();
    backlogs.replays().connect(this::unfinishedFrom);
    Registration registration =
        storage
            .maintenance()
            .readBy(
                new ExpiringMessageMover(
                    storage, consumers, this::needsBlocks, this::neededFrom, () -> closed));
    return () -> {
      closed = true;
      registration.close();
    };
  }

  private Map<QueueId, Long> neededFrom(Map<QueueId, Long> expiringBelow) {
    return groups.neededFrom(expiringBelow, backlogs.replays()::keptFrom);
  }

  /** Includes the messages that links have not copied. */
  private Map<QueueId, Long> unfinishedFrom(Map<QueueId, Long> below) {
    Map<QueueId, Long> first = new HashMap<>(below);
    first.putAll(groups.neededFrom(below));
    readers
        .keptFrom(below)
        .forEach((queue, kept) -> first.computeIfPresent(queue, (_, it) -> Math.min(it, kept)));
    return first;
  }

  /** After a restart, the engine must delete nothing until the readers are known. */
  private void guardRetention() {
    if (storage.capabilities().contains(Capability.RETENTION_GUARD)) {
      runIsolated("storing the retention guard", topics::requireRetentionGuard);
    }
  }

  /**
   * After a crash during compaction, the engine still serves messages that the blocks omit. They
   * would otherwise disappear later, even if compaction has been turned off by then.
   */
  private void completeInterruptedRounds() {
    storage.queuesWithBlocks().stream()
        .filter(it -> policyOf(it.id().topic()).compaction().isPresent())
        .forEach(it -> runIsolated("compacting queue " + it.id(), () -> storage.trimEngine(it)));
  }

  /** Runs one pass of compaction and retention, and then the engine's retention. */
  @Override
  public void applyRetention(RetentionClock clock) {
    Map<String, List<QueueId>> queues = customQueues();
    if (storage.capabilities().contains(Capability.RETENTION_GUARD)) {
      compactQueues(queues);
    }
    runIsolated("storing the start offsets of keeping groups", groups::startKeepingGroups);
    runIsolated("recording the lags of groups", backlogs.replays()::recordLags);
    applyLimits(queues);
    runIsolated("releasing archived blocks", this::releaseArchivedBlocks);
    runIsolated("deleting trimmed blocks", () -> storage.deleteTrimmed(() -> closed));
    failedInLastPass = Set.copyOf(failedInPass);
    failedInPass.clear();
    // The engine runs last, so that it can reclaim the freed space in the same pass.
    storage.maintenance().retain();
  }

  /**
   * Runs a task, and logs its failure instead of throwing it, so that one damaged queue does not
   * stop the compaction and retention of the others.
   */
  private void runIsolated(String description, Runnable task) {
    try {
      task.run();
    } catch (CancellationException e) {
      LOG.debug("{} was cancelled", description, e);
    } catch (StorageException | BrokerException e) {
      if (failedInPass.add(description) && !failedInLastPass.contains(description)) {
        BrokerExceptions.logRetry(LOG, description, e);
      }
    }
  }

  private void compactQueues(Map<String, List<QueueId>> queues) {
    // The largest backlog goes first, so that frequent restarts cannot starve a queue.
    queues.entrySet().stream()
        .filter(topic -> policyOf(topic.getKey()).compaction().isPresent())
        .flatMap(topic -> topic.getValue().stream())
        .map(queue -> Map.entry(queue, backlogOf(queue)))
        .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
        .forEach(entry -> waiting.add(entry.getKey()));
    long startNanos = time.nanos();
    long startMs = clock.storedBefore(Duration.ZERO);
    while (!closed
        && !waiting.isEmpty()
        && time.nanos() - startNanos < MAX_COMPACTION_TIME.toNanos()) {
      QueueId queue = waiting.removeFirst();
      policyOf(queue.topic()).compaction().ifPresent(policy -> compact(queue, policy, startMs));
    }
  }

  private long backlogOf(QueueId queue) {
    return policyOf(queue.topic())
        .compaction()
        .map(policy -> compactor.dirtyOffsets(queue, policy))
        .orElse(0L);
  }

  private void compact(QueueId queue, CompactionPolicy policy, long passStartMs) {
    BooleanSupplier cancelled =
        () -> closed || !policyOf(queue.topic()).compaction().equals(Optional.of(policy));
    runIsolated(
        "compacting queue " + queue,
        () ->
            compactor
                .compactBelow(queue, firstKeptOffset(queue), policy, passStartMs, cancelled)
                .ifPresent(removed -> {
                  removedMessages.add(removed);
                  waiting.add(queue);
                }));
  }

  /**
   * Returns the first offset that readers such as links still need, and that compaction must leave
   * alone. If a tombstone expired before a link copied it, the receiver would keep the key forever.
   */
  private long firstKeptOffset(QueueId queue) {
    long end = storage.log().bounds(queue).max();
    return readers.keptFrom(Map.of(queue, end)).getOrDefault(queue, Long.MAX_VALUE);
  }

  private void releaseArchivedBlocks() {
    storage.queuesWithBlocks().stream()
        .filter(it -> isArchived(it.id().topic(), policyOf(it.id().topic())))
        .forEach(storage::releaseArchived);
  }

  /** Lists the queues of the topics that have their own policy. */
  private Map<String, List<QueueId>> customQueues() {
    return StoredQueues.byTopic(
        storage.log(),
        topics.list().stream()
            .filter(topic -> CleanupPolicy.of(topic).isCustom())
            .map(TopicConfig::name)
            .collect(Collectors.toSet()));
  }

  /**
   * Enforces the age and size limits of topics that have their own limits. Also applies the store's
   * maximum age to the blocks of other topics, because the engine's retention does not cover
   * blocks.
   *
   * @param custom the result of {@link #customQueues}
   */
  private void applyLimits(Map<String, List<QueueId>> custom) {
    guardRetention();
    Map<String, List<QueueId>> queues = new HashMap<>(custom);
    for (BlockQueue blocks : storage.queuesWithBlocks()) {
      QueueId queue = blocks.id();
      if (!custom.containsKey(queue.topic())) {
        queues.computeIfAbsent(queue.topic(), _ -> new ArrayList<>()).add(queue);
      }
    }
    Set<String> measured = new HashSet<>(backlogs.measuredTopics());
    queues.forEach((topic, ofTopic) -> {
      CleanupPolicy policy = policyOf(topic);
      runIsolated(
          "applying the retention of topic " + topic, () -> enforce(topic, ofTopic, policy));
      if (policy.maxBytes().isPresent()) {
        measured.add(topic);
      }
    });
    for (TopicBacklog full : backlogs.toEvict()) {
      String topic = full.topic();
      runIsolated(
          "shortening the backlog of topic " + topic,
          () -> limitSize(topic, topics.readQueues(topic), policyOf(topic), full.quotaBytes() / 2));
    }
    sizes.retainOnly(measured);
  }

  private void enforce(String topic, List<QueueId> queues, CleanupPolicy policy) {
    Optional<Duration> maxAge =
        policy.effectiveMaxAge(storage.archive().defaultPolicy(topic, store));
    maxAge.ifPresent(age -> expire(topic, queues, age, policy));
    policy.maxBytes().ifPresent(maxBytes -> limitSize(topic, queues, policy, maxBytes));
  }

  private void expire(String topic, List<QueueId> queues, Duration age, CleanupPolicy policy) {
    long beforeMs = clock.storedBefore(age);
    Map<QueueId, Long> offsets = new HashMap<>();
    queues.forEach(queue ->
        offsets.put(queue, MessageLookups.firstOffsetSince(storage.log(), queue, beforeMs)));
    if (backlogs.measuredTopics().contains(topic) && !policy.isCustom()) {
      // A size limit or a full disk moves young messages into blocks. Until the engine deletes a
      // later message, which a stopped topic does not get, they would count even when finished.
      offsets.replaceAll((queue, end) ->
          Math.max(end, storage.blocksOf(queue).map(BlockQueue::endOffset).orElse(0L)));
    }
    if (!policy.isCustom()) {
      offsets.replaceAll((queue, end) -> Math.max(end, backlogs.replays().releasedBelow(queue)));
    }
    Map<QueueId, Long> needed = policy.maxAge().isEmpty() ? neededFrom(offsets) : Map.of();
    offsets.putAll(needed);
    trim(topic, policy, offsets);
  }

  private void limitSize(String topic, List<QueueId> queues, CleanupPolicy policy, long maxBytes) {
    Map<QueueId, List<SizeSpan>> spans = new HashMap<>();
    queues.forEach(queue -> spans.put(queue, sizes.measure(queue, 0)));
    SizeLimitPlanner planner = new SizeLimitPlanner(spans, maxBytes);
    sizes.countDeleted(trim(topic, policy, planner.plan(storage.log())));
    sizes.setLastBytes(topic, planner.remainingBytes());
  }

  /** Returns the number of deleted messages. */
  private long trim(String topic, CleanupPolicy policy, Map<QueueId, Long> newMinOffsets) {
    List<Mutation> trims = new ArrayList<>();
    Map<QueueId, QueueBounds> deleted = new HashMap<>();
    Map<QueueId, Long> kept = readers.keptFrom(newMinOffsets);
    newMinOffsets.forEach((queue, expiredBelow) -> {
      long end = Math.min(expiredBelow, kept.getOrDefault(queue, expiredBelow));
      long first = groups.firstAwaitedCopy(queue, end);
      long min = storage.log().bounds(queue).min();
      if (first > min) {
        trims.add(new Mutation.Trim(queue, first));
        deleted.put(queue, new QueueBounds(min, first));
      }
    });
    // The policy is checked again, because measuring can take minutes, during which an operator may
    // have corrected the limit.
    if (deleted.isEmpty() || !policy.equals(policyOf(topic))) {
      return 0;
    }
    readers.beforeDeletion(
        deleted.entrySet().stream()
            .collect(Collectors.toMap(Map.Entry::getKey, it -> it.getValue().max())));
    StoreWrites.inChunks(storage, trims);
    readers.forgotten(deleted);
    return deleted.values().stream().mapToLong(QueueBounds::size).sum();
  }

  private boolean needsBlocks(String topic) {
    CleanupPolicy policy = policyOf(topic);
    return !isArchived(topic, policy) && policy.outlivesStore(store);
  }

  private boolean isArchived(String topic, CleanupPolicy policy) {
    return policy.compaction().isEmpty() && storage.archive().defaultMaxAge(topic).isPresent();
  }

  private CleanupPolicy policyOf(String topic) {
    return topics.cleanupPolicyOf(topic);
  }

  @Override
  public void onTopicDeleted(String topic) {
    sizes.forget(topic);
  }

  /** Adds the values for metrics. Served from memory. */
  @Override
  public void addTo(Map<String, Long> statistics) {
    List<BlockQueue> queues = storage.queuesWithBlocks();
    statistics.put("block-messages", queues.stream().mapToLong(BlockQueue::messages).sum());
    statistics.put("block-bytes", queues.stream().mapToLong(BlockQueue::bytes).sum());
    statistics.put("compaction-removed-messages-total", removedMessages.sum());
    statistics.put("topic-cleanup-failures", (long) failedInLastPass.size());
    sizes.addTo(statistics);
  }
}

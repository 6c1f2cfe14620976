package io.escrowmq.broker.retention;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.compaction.SplitKeyDetector;
import io.escrowmq.broker.letters.FailedMessages;
import io.escrowmq.broker.members.MembershipService;
import io.escrowmq.broker.offsets.ClusterReaders;
import io.escrowmq.broker.offsets.GroupCursors;
import io.escrowmq.broker.offsets.PopDeliveryStatus;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.MessageLookups;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.broker.sagas.SagaEngine;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.CleanupPolicy;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.RetentionReport;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageUsage;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Protects unread messages from retention as far as the settings require, and records the unread
 * messages that are deleted nevertheless. Thread-safe; blocks.
 */
public final class UnreadMessageTracker implements QueueReaders, RetentionReport, BrokerFeature {

  private static final Logger LOG = LoggerFactory.getLogger(UnreadMessageTracker.class);
  private static final Duration REPORT_RETENTION = Duration.ofDays(7);

  /**
   * A message counts as at risk once it reaches this percentage of its maximum age. The same
   * percentage applies to the maximum sizes of the store and of topics.
   */
  private static final int AT_RISK_PERCENT = 75;

  /**
   * With more topics, a report of the endangered messages is reused, because it searches every
   * lagging queue and changes slowly.
   */
  private static final int MAX_TOPICS_WITHOUT_REUSE = 1_000;

  private static final Duration REUSE_PERIOD = Duration.ofMinutes(5);

  private final BlockStorage storage;
  private final RetentionClock clock;
  private final TopicManager topics;
  private final MembershipService.Registry registry;
  private final GroupCursors offsets;
  private final FailedMessages failed;
  private final ClusterReaders cluster;
  private final Function<Set<QueueId>, Map<QueueId, Long>> readByDevices;
  private final BrokerSettings settings;
  private final BrokerCounters counters;
  private final TimeSource time;
  private final TopicSizes sizes;
  private final SplitKeyDetector splitKeys;
  private volatile @Nullable EndangeredReport lastReport;

  private record EndangeredReport(List<Unread> messages, long atNanos) {}

  public UnreadMessageTracker(
      BlockStorage storage,
      RetentionClock clock,
      TopicManager topics,
      MembershipService.Registry registry,
      GroupCursors offsets,
      FailedMessages failed,
      Function<Set<QueueId>, Map<QueueId, Long>> readByDevices,
      BrokerSettings settings,
      BrokerCounters counters,
      BrokerRuntime runtime) {
    this.storage = storage;
    this.clock = clock;
    this.topics = topics;
    this.registry = registry;
    this.offsets = offsets;
    this.failed = failed;
    this.readByDevices = readByDevices;
    this.settings = settings;
    this.counters = counters;
    this.time = runtime.time();
    this.cluster = new ClusterReaders(runtime.peers(), time, ClusterReaders.MAX_AGE_FOR_RETENTION);
    this.sizes = new TopicSizes(storage);
    this.splitKeys = new SplitKeyDetector(storage, topics, time);
  }

  public TopicSizes sizes() {
    return sizes;
  }

  @Override
  public SplitKeyDetector compaction() {
    return splitKeys;
  }

  @Override
  public Map<QueueId, Long> readUntil(Set<QueueId> queues) {
    Map<QueueId, Long> read = new HashMap<>();
    if (settings.retention().unreadWhenFull()) {
      queues.forEach(queue -> read.put(queue, Long.MAX_VALUE));
      return read;
    }
    TopicReaders readers = readersOf(queues);
    Set<QueueId> ofGroups = new HashSet<>();
    for (QueueId queue : queues) {
      if (topics.isSagaTopic(queue.topic())) {
        read.put(queue, SagaEngine.readUntil(storage.tables()));
      } else if (isInternal(queue.topic())) {
        read.put(queue, Long.MAX_VALUE);
      } else {
        readers
            .readUntil(queue)
            .ifPresent(offset -> {
              read.put(queue, offset);
              ofGroups.add(queue);
            });
      }
    }
    readByDevices(ofGroups).forEach((queue, offset) -> read.merge(queue, offset, Math::min));
    return read;
  }

  /**
   * Returns how far device sessions have read the queues. Scans the rows of all sessions, unless
   * the set of queues is empty.
   */
  public Map<QueueId, Long> readByDevices(Set<QueueId> queues) {
    return queues.isEmpty() ? Map.of() : readByDevices.apply(queues);
  }

  private TopicReaders readersOf(Set<QueueId> queues) {
    Set<String> names = queues.stream().map(QueueId::topic).collect(Collectors.toSet());
    return TopicReaders.of(names, registry, offsets.inTopics(names), cluster);
  }

  @Override
  public synchronized void beforeDeletion(Map<QueueId, Long> deletedBelow) {
    deletedBelow.forEach(failed::beforeExpiry);
    try {
      TopicReaders readers = readersOf(deletedBelow.keySet());
      List<Mutation> rows = new ArrayList<>();
      deletedBelow.forEach((queue, end) -> {
        if (!isInternal(queue.topic()) && readers.readUntil(queue).orElse(0) < end) {
          long min = storage.log().bounds(queue).min();
          if (min < end) {
            rows.add(PlannedDeletionRows.put(queue, new QueueBounds(min, end)));
          }
        }
      });
      StoreWrites.inChunks(storage, rows);
    } catch (BrokerException e) {
      // Retention must go on, because only a deletion can make a full store writable again.
      LOG.warn("a planned deletion could not be recorded: {}", e.getMessage());
    }
  }

  /**
   * Records the losses of the deletions that a crash has interrupted. Call this before retention
   * starts.
   */
  public synchronized void recordInterruptedDeletions() {
    Map<QueueId, QueueBounds> deleted = PlannedDeletionRows.readAll(storage.tables());
    deleted.replaceAll((queue, planned) ->
        new QueueBounds(
            planned.min(),
            Math.clamp(storage.log().bounds(queue).min(), planned.min(), planned.max())));
    try {
      if (!deleted.isEmpty()) {
        forgotten(deleted);
      }
    } catch (BrokerException e) {
      LOG.warn("the losses of an interrupted deletion could not be recorded: {}", e.getMessage());
    }
  }

  @Override
  public synchronized void forgotten(Map<QueueId, QueueBounds> messages) {
    if (readersOf(messages.keySet()).hasReaderWithoutOffsets()) {
      cluster.refresh();
    }
    TopicReaders readers = readersOf(messages.keySet());
    // No loss is recorded here for queues that only devices read. A device session that has missed
    // messages is reported when it reconnects.
    Set<QueueId> ofDevices =
        readByDevices(
                messages.keySet().stream()
                    .filter(it -> readers.of(it.topic()).isEmpty() && !isInternal(it.topic()))
                    .collect(Collectors.toSet()))
            .keySet();
    List<Unread> lost = new ArrayList<>();
    messages.forEach((queue, deleted) -> {
      String topic = queue.topic();
      Map<String, Map<QueueId, Long>> groups = readers.of(topic);
      groups.forEach((group, offsets) ->
          lost.add(new Unread(group, topic, unread(group, queue, offsets, deleted), time.nowMs())));
      if (groups.isEmpty()
          && !readers.isBroadcast(topic)
          && !isInternal(topic)
          && !ofDevices.contains(queue)) {
        String owner = TopicNames.isDeadLetter(topic) ? TopicNames.groupOf(topic) : "";
        long closed = failed.closedIn(queue, deleted).size();
        lost.add(new Unread(owner, topic, deleted.size() - closed, time.nowMs()));
      }
    });
    lost.removeIf(unread -> unread.messages() <= 0);
    List<Mutation> rows = lossRows(lost);
    PlannedDeletionRows.readAll(storage.tables()).keySet().stream()
        .filter(messages::containsKey)
        .map(PlannedDeletionRows::delete)
        .forEach(rows::add);
    StoreWrites.inChunks(storage, rows);
  }

  /**
   * Whether the topic is a system topic or the trace topic. Such a topic holds no application
   * messages, so its messages may expire unread.
   */
  private boolean isInternal(String topic) {
    return topics.isSystemName(topic) || topic.equals(TopicNames.TRACE);
  }

  private long unread(String group, QueueId queue, Map<QueueId, Long> offsets, QueueBounds range) {
    long offset = offsets.getOrDefault(queue, 0L);
    return PopDeliveryStatus.countUnfinished(storage, time, group, queue, offset, range);
  }

  private List<Mutation> lossRows(List<Unread> lost) {
    Map<String, Unread> sums = new HashMap<>();
    for (Unread unread : lost) {
      String key = UnreadDeletionRows.key(unread.consumerGroup(), unread.topic()).asUtf8();
      Unread before =
          Optional.ofNullable(sums.get(key))
              .or(() -> known(unread))
              .orElse(new Unread(unread.consumerGroup(), unread.topic(), 0, unread.sinceMs()));
      sums.put(
          key,
          new Unread(
              before.consumerGroup(),
              before.topic(),
              before.messages() + unread.messages(),
              before.sinceMs()));
      counters.deletedUnread.add(unread.messages());
    }
    List<Mutation> rows = new ArrayList<>();
    long nowMs = time.nowMs();
    for (Unread sum : sums.values()) {
      rows.add(UnreadDeletionRows.put(sum, nowMs));
      LOG.warn(
          "retention has deleted {} messages of topic {} that {}",
          sum.messages(),
          sum.topic(),
          sum.consumerGroup().isEmpty()
              ? "no consumer had read"
              : "group " + sum.consumerGroup() + " had not read");
    }
    return rows;
  }

  private Optional<Unread> known(Unread unread) {
    return storage
        .tables()
        .get(
            UnreadDeletionRows.TABLE,
            UnreadDeletionRows.key(unread.consumerGroup(), unread.topic()))
        .map(UnreadDeletionRows::decode);
  }

  /**
   * Deletes loss records that are older than {@link #REPORT_RETENTION}, and the plans that lost no
   * message.
   */
  @Override
  public synchronized void applyRetention(RetentionClock clock) {
    StoreWrites.deleteRows(storage, PlannedDeletionRows.TABLE, Bytes.EMPTY, _ -> true);
    long beforeMs = clock.storedBefore(REPORT_RETENTION);
    StoreWrites.deleteRows(
        storage,
        UnreadDeletionRows.TABLE,
        Bytes.EMPTY,
        row -> UnreadDeletionRows.lastMs(row) < beforeMs);
  }

  @Override
  public List<Unread> deleted() {
    return BrokerExceptions.translate(() ->
        TableScan.all(storage.tables(), UnreadDeletionRows.TABLE).stream()
            .map(UnreadDeletionRows::decode)
            .filter(lost -> topics.find(lost.topic()) != null)
            .filter(lost ->
                lost.consumerGroup().isEmpty() || registry.table().contains(lost.consumerGroup()))
            .toList());
  }

  @Override
  public List<Unread> endangered() {
    EndangeredReport report = lastReport;
    if (report == null
        || topics.count() <= MAX_TOPICS_WITHOUT_REUSE
        || time.nanos() - report.atNanos() >= REUSE_PERIOD.toNanos()) {
      report = new EndangeredReport(List.copyOf(findEndangered()), time.nanos());
      lastReport = report;
    }
    return report.messages();
  }

  private List<Unread> findEndangered() {
    // Each cutoff reads the store, and most topics have the same retention.
    Map<Duration, Long> cutoffs = new HashMap<>();
    return BrokerExceptions.translate(() -> {
      Map<String, TopicConfig> byName =
          topics.list().stream().collect(Collectors.toMap(TopicConfig::name, it -> it));
      TopicReaders readers = TopicReaders.of(byName.keySet(), registry, offsets.all(), cluster);
      boolean storeTooLarge = isNearlyTooLarge();
      List<Unread> found = new ArrayList<>();
      for (TopicConfig topic : byName.values()) {
        readers
            .of(topic.name())
            .forEach((group, offsets) -> {
              boolean keeps = registry.table().retentionPolicy(group).keepsUnfinished();
              ToLongFunction<TopicConfig> byLimitsOf =
                  it ->
                      endangered(
                          group, topic, offsets, threshold(it, keeps, storeTooLarge, cutoffs));
              long messages = byLimitsOf.applyAsLong(topic);
              if (messages > 0
                  && TopicNames.isRetry(topic.name())
                  && !CleanupPolicy.of(topic).isCustom()) {
                var origins = readers.topicsOf(group).map(byName::get);
                messages = Math.min(messages, origins.mapToLong(byLimitsOf).max().orElse(messages));
              }
              if (messages > 0) {
                found.add(new Unread(group, topic.name(), messages, 0));
              }
            });
      }
      return found;
    });
  }

  /**
   * The criteria by which unread messages are at risk of deletion.
   *
   * @param tooLarge whether the topic or the store is approaching a size limit that applies
   * @param beforeMs messages stored before this time are approaching their maximum age
   */
  private record RiskThreshold(boolean tooLarge, long beforeMs) {}

  private RiskThreshold threshold(
      TopicConfig topic, boolean kept, boolean storeTooLarge, Map<Duration, Long> cutoffs) {
    CleanupPolicy policy = CleanupPolicy.of(topic);
    RetentionPolicy store = defaultPolicy(topic.name());
    boolean topicTooLarge =
        sizes.lastBytes(topic.name()).orElse(0)
            > policy.maxBytes().orElse(Long.MAX_VALUE) / 100 * AT_RISK_PERCENT;
    return new RiskThreshold(
        topicTooLarge
            || (storeTooLarge
                && !kept
                && store.maxBytes() != Long.MAX_VALUE
                && !policy.outlivesStore(store)),
        (kept ? policy.maxAge() : policy.effectiveMaxAge(store))
            .map(age -> cutoffs.computeIfAbsent(age, this::storedBefore))
            .orElse(0L));
  }

  private long endangered(
      String group, TopicConfig topic, Map<QueueId, Long> offsets, RiskThreshold riskThreshold) {
    long messages = 0;
    for (int number = 0; number < topic.readQueues(); number++) {
      QueueId queue = new QueueId(topic.name(), number);
      QueueBounds bounds = storage.log().bounds(queue);
      long from = Math.max(bounds.min(), offsets.getOrDefault(queue, 0L));
      if (from < bounds.max()) {
        long old = firstOffsetSince(queue, riskThreshold.beforeMs());
        long oldest = bounds.min() + bounds.size() * (100 - AT_RISK_PERCENT) / 100;
        long end = Math.max(from, riskThreshold.tooLarge() ? Math.max(old, oldest) : old);
        messages += unread(group, queue, offsets, new QueueBounds(from, end));
      }
    }
    return messages;
  }

  /**
   * Returns the first offset stored at or after the time. Returns 0 while the archive cannot be
   * read, so that the report still covers the other topics.
   */
  private long firstOffsetSince(QueueId queue, long timeMs) {
    try {
      return MessageLookups.firstOffsetSince(storage.log(), queue, timeMs);
    } catch (StorageException.Unavailable e) {
      if (storage.archive().defaultMaxAge(queue.topic()).isEmpty()) {
        throw e;
      }
      return 0;
    }
  }

  private RetentionPolicy defaultPolicy(String topic) {
    return storage.archive().defaultPolicy(topic, settings.retention().store());
  }

  private long storedBefore(Duration retention) {
    return clock.storedBefore(retention.multipliedBy(AT_RISK_PERCENT).dividedBy(100));
  }

  private boolean isNearlyTooLarge() {
    long maxBytes = settings.retention().store().maxBytes();
    long usedBytes = storage.maintenance().usage().usedBytes().orElse(0);
    return maxBytes != Long.MAX_VALUE && usedBytes > maxBytes / 100 * AT_RISK_PERCENT;
  }

  @Override
  public Optional<Duration> keptFor(String topic) {
    return topics.cleanupPolicyOf(topic).effectiveMaxAge(defaultPolicy(topic));
  }

  @Override
  public OptionalLong sizeBytes(String topic) {
    return topics.cleanupPolicyOf(topic).maxBytes().isPresent()
        ? sizes.lastBytes(topic)
        : OptionalLong.empty();
  }

  @Override
  public Optional<DiskSpace> diskSpace() {
    StorageUsage usage = BrokerExceptions.translate(storage.maintenance()::usage);
    return usage.diskBytes().stream()
        .mapToObj(total -> new DiskSpace(total, usage.freeBytes().orElse(0)))
        .findFirst();
  }

  @Override
  public long compactedOffsets(QueueId queue) {
    return BrokerExceptions.translate(() -> storage.extent(queue).compactedOffsets());
  }

  @Override
  public Optional<Preview> preview(TopicConfig changed) {
    String topic = changed.name();
    topics.changes().validate(changed);
    CleanupPolicy earlier = topics.cleanupPolicyOf(topic);
    CleanupPolicy policy = CleanupPolicy.of(changed);
    return BrokerExceptions.translate(() -> {
      RetentionPreviewer previewer =
          new RetentionPreviewer(storage.log(), topics.storedQueues().of(topic), earlier);
      policy
          .effectiveMaxAge(defaultPolicy(topic))
          .ifPresent(age -> previewer.deleteBefore(clock.storedBefore(age)));
      policy.maxBytes().ifPresent(maxBytes -> previewer.limitSize(sizes, maxBytes));
      if (!policy.keySource().equals(earlier.keySource())) {
        policy.compaction().ifPresent(previewer::compact);
      }
      return Optional.of(
          previewer.result(
              TopicReaders.of(Set.of(topic), registry, offsets.inTopics(Set.of(topic)), cluster)
                  .of(topic),
              readByDevices(Set.copyOf(topics.readQueues(topic)))));
    });
  }

  @Override
  public Duration unseen() {
    return BrokerExceptions.translate(() -> {
      Duration retention = settings.retention().store().maxAge();
      long demandedMs = time.nowMs() - retention.toMillis();
      return Duration.ofMillis(Math.max(0, demandedMs - clock.storedBefore(retention)));
    });
  }
}

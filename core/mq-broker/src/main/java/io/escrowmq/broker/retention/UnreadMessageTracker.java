package io.escrowmq.broker.retention;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.checkpoints.LagRecorder;
import io.escrowmq.broker.letters.FailedMessages;
import io.escrowmq.broker.members.MembershipService;
import io.escrowmq.broker.offsets.ClusterReaders;
import io.escrowmq.broker.offsets.GroupCursors;
import io.escrowmq.broker.offsets.PopDeliveryStatus;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.broker.sagas.SagaEngine;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.CleanupPolicy;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.RetentionReport;
import io.escrowmq.spi.protocol.RetentionReport.TopicBacklog;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.StorageUsage;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Protects unread messages from retention as far as the settings require, and records the unread
 * messages that are deleted nevertheless. Thread-safe; blocks.
 */
public final class UnreadMessageTracker implements QueueReaders, RetentionReport, BrokerFeature {

  private static final Logger LOG = LoggerFactory.getLogger(UnreadMessageTracker.class);
  private static final Duration REPORT_RETENTION = Duration.ofDays(7);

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
  private final ExpiryForecast forecast;
  private final BacklogQuotas backlogs;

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
    Function<Set<String>, TopicReaders> readers =
        names -> TopicReaders.of(names, registry, offsets.all(), cluster);
    this.forecast =
        new ExpiryForecast(
            storage,
            clock,
            topics,
            registry.table(),
            readers,
            sizes,
            settings.retention().store(),
            time);
    RetentionPolicy store = settings.retention().store();
    var lags =
        new LagRecorder(storage, clock, topics, registry.table(), offsets, store.maxAge(), time);
    var replays = new ReplayRetention(storage, topics, lags, store);
    this.backlogs =
        new BacklogQuotas(
            storage,
            topics,
            registry.table(),
            readers,
            sizes,
            replays,
            counters.flow,
            settings,
            time);
  }

  public BacklogQuotas backlogs() {
    return backlogs;
  }

  public TopicSizes sizes() {
    return sizes;
  }

  @Override
  public Map<QueueId, Long> readUntil(Set<QueueId> queues) {
    Map<QueueId, Long> read = new HashMap<>();
    if (settings.retention().unreadWhenFull()) {
      queues.forEach(queue -> read.put(queue, Long.MAX_VALUE));
      return read;
    }
    TopicReaders readers = readersOf(queues);
    for (QueueId queue : queues) {
      if (topics.isSagaTopic(queue.topic())) {
        read.put(queue, SagaEngine.readUntil(storage.tables()));
      } else if (isInternal(queue.topic())) {
        read.put(queue, Long.MAX_VALUE);
      } else {
        readers.dispensableUntil(queue).ifPresent(offset -> read.put(queue, offset));
      }
    }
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
    return forecast.endangered();
  }

  @Override
  public List<TopicBacklog> largeBacklogs() {
    return backlogs.urgent();
  }

  private RetentionPolicy defaultPolicy(String topic) {
    return storage.archive().defaultPolicy(topic, settings.retention().store());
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

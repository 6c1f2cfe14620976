package io.escrowmq.broker.retention;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.offsets.PopDeliveryStatus;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.MessageLookups;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.CleanupPolicy;
import io.escrowmq.broker.topics.GroupTable;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.RetentionReport.Unread;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Finds the unread messages that retention will soon delete. Thread-safe; blocks. */
final class ExpiryForecast {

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
  private final GroupTable groups;
  private final Function<Set<String>, TopicReaders> readersOf;
  private final TopicSizes sizes;
  private final RetentionPolicy store;
  private final TimeSource time;
  private volatile @Nullable EndangeredReport lastReport;

  private record EndangeredReport(List<Unread> messages, long atNanos) {}

  ExpiryForecast(
      BlockStorage storage,
      RetentionClock clock,
      TopicManager topics,
      GroupTable groups,
      Function<Set<String>, TopicReaders> readersOf,
      TopicSizes sizes,
      RetentionPolicy store,
      TimeSource time) {
    this.storage = storage;
    this.clock = clock;
    this.topics = topics;
    this.groups = groups;
    this.readersOf = readersOf;
    this.sizes = sizes;
    this.store = store;
    this.time = time;
  }

  List<Unread> endangered() {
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
      TopicReaders readers = readersOf.apply(byName.keySet());
      boolean storeTooLarge = isNearlyTooLarge();
      List<Unread> found = new ArrayList<>();
      for (TopicConfig topic : byName.values()) {
        readers
            .of(topic.name())
            .forEach((group, offsets) -> {
              boolean keeps = groups.keepsUnfinished(group);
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
    RetentionPolicy general = defaultPolicy(topic.name());
    boolean topicTooLarge =
        sizes.lastBytes(topic.name()).orElse(0)
            > policy.maxBytes().orElse(Long.MAX_VALUE) / 100 * AT_RISK_PERCENT;
    return new RiskThreshold(
        topicTooLarge
            || (storeTooLarge
                && !kept
                && general.maxBytes() != Long.MAX_VALUE
                && !policy.outlivesStore(general)),
        (kept ? policy.maxAge() : policy.effectiveMaxAge(general))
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
        messages +=
            PopDeliveryStatus.countUnfinished(
                storage,
                time,
                group,
                queue,
                offsets.getOrDefault(queue, 0L),
                new QueueBounds(from, end));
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
    return storage.archive().defaultPolicy(topic, store);
  }

  private long storedBefore(Duration retention) {
    return clock.storedBefore(retention.multipliedBy(AT_RISK_PERCENT).dividedBy(100));
  }

  private boolean isNearlyTooLarge() {
    long maxBytes = store.maxBytes();
    long usedBytes = storage.maintenance().usage().usedBytes().orElse(0);
    return maxBytes != Long.MAX_VALUE && usedBytes > maxBytes / 100 * AT_RISK_PERCENT;
  }
}

package io.escrowmq.broker.retention;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.PeriodicTaskRunner;
import io.escrowmq.broker.runtime.TrafficMeters;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.topics.CleanupPolicy;
import io.escrowmq.broker.topics.GroupRetentionPolicy;
import io.escrowmq.broker.topics.GroupTable;
import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.RetentionReport.TopicBacklog;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.StorageUsage;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bounds the messages that retention keeps for unfinished readers, by refusing the sends to a topic
 * whose backlog has reached its quota. All topics share one budget, and a backlog may grow until it
 * equals the budget's unused part. So the largest backlogs stop first, and a bounded reserve keeps
 * the small ones running. One thread measures; the other methods are thread-safe.
 */
public final class BacklogQuotas implements BrokerFeature {

  private static final Logger LOG = LoggerFactory.getLogger(BacklogQuotas.class);

  /** The budget of a store that cannot see its disk. */
  private static final long DEFAULT_BUDGET_BYTES = 50L << 30;

  /** The disk use from which the default budget also bounds the messages that have not expired. */
  private static final int TIGHT_DISK_PERCENT = 67;

  /** A store refuses messages before it has taken this last fraction of its disk. */
  private static final int UNUSABLE_DISK_DIVISOR = 10;

  /** The fraction of the free space that counts in any case, because an engine may take more. */
  private static final int MIN_FREE_DIVISOR = 16;

  /** The fraction of the budget that small backlogs can take when the budget is used up. */
  private static final int RESERVE_DIVISOR = 4;

  private static final long TICK_MS = 1_000;
  private static final long FULL_INTERVAL_MS = 5_000;
  private static final long MAX_INTERVAL_MS = 60_000;

  /** The backlogs are measured again after this fraction of a quota has been sent. */
  private static final int SENT_DIVISOR = 16;

  /** A few large messages can distort a sample, so a backlog of this size is read whole. */
  private static final int EXACT_PERCENT = 50;

  private final BlockStorage storage;
  private final TopicManager topics;
  private final GroupTable groups;
  private final Function<Set<String>, TopicReaders> readers;
  private final BacklogMeter meter;
  private final ReplayRetention replays;
  private final TrafficMeters traffic;
  private final BrokerSettings settings;
  private final TimeSource time;
  private volatile List<TopicBacklog> large = List.of();
  private volatile Map<String, TopicBacklog> refusing = Map.of();
  private volatile Set<String> evicting = Set.of();
  private long nextMs = Long.MIN_VALUE;
  private long nextSentBytes;

  BacklogQuotas(
      BlockStorage storage,
      TopicManager topics,
      GroupTable groups,
      Function<Set<String>, TopicReaders> readers,
      TopicSizes sizes,
      ReplayRetention replays,
      TrafficMeters traffic,
      BrokerSettings settings,
      TimeSource time) {
    this.storage = storage;
    this.topics = topics;
    this.groups = groups;
    this.readers = readers;
    this.meter = new BacklogMeter(storage, sizes);
    this.replays = replays;
    this.traffic = traffic;
    this.settings = settings;
    this.time = time;
  }

  @Override
  public void schedule(PeriodicTaskRunner tasks) {
    tasks.every(TICK_MS, "measuring the topics' backlogs", this::measureIfDue);
  }

  private void measureIfDue() {
    long nowMs = time.steadyMs();
    long sentBytes = traffic.sentBytes();
    if (nowMs < nextMs && sentBytes < nextSentBytes) {
      return;
    }
    // A failed measurement is repeated after the shorter interval.
    nextMs = nowMs + FULL_INTERVAL_MS;
    nextSentBytes = Long.MAX_VALUE;
    long budget = budgetBytes();
    List<TopicConfig> limited = topics.list().stream().filter(this::hasQuota).toList();
    TopicReaders snapshot =
        readers.apply(limited.stream().map(TopicConfig::name).collect(Collectors.toSet()));
    publish(measure(limited, snapshot, budget), snapshot);
    long smallest =
        limited.stream()
            .flatMapToLong(it -> TopicAttributes.backlogBytes(it).stream())
            .reduce(budget / 2, Math::min);
    nextSentBytes = sentBytes + Math.max(1, smallest / SENT_DIVISOR);
    nextMs =
        nowMs
            + (large.stream().noneMatch(TopicBacklog::isFull) ? MAX_INTERVAL_MS : FULL_INTERVAL_MS);
  }

  private long budgetBytes() {
    return settings.retention().maxBacklogBytes().orElseGet(this::defaultBudgetBytes);
  }

  /** The free space shrinks with other shards' backlogs, so the budgets of one disk also fit. */
  private long defaultBudgetBytes() {
    StorageUsage usage = storage.maintenance().usage();
    if (usage.freeBytes().isEmpty()) {
      return DEFAULT_BUDGET_BYTES;
    }
    long free = usage.freeBytes().getAsLong();
    long unusable = usage.diskBytes().orElse(0) / UNUSABLE_DISK_DIVISOR;
    return (usage.usedBytes().orElse(0) + Math.max(free - unusable, free / MIN_FREE_DIVISOR)) / 2;
  }

  /**
   * Returns how much the store may grow before unexpired messages stop a topic. The store has these
   * messages with or without readers, so a new group or a reset costs no space.
   */
  private long spareBytes() {
    if (settings.retention().maxBacklogBytes().isPresent()) {
      return 0;
    }
    StorageUsage usage = storage.maintenance().usage();
    long sparePercent = TIGHT_DISK_PERCENT - usage.diskUsedPercent().orElse(100);
    return usage.diskBytes().isPresent()
        ? usage.diskBytes().getAsLong() / 100 * sparePercent
        : Long.MAX_VALUE;
  }

  /** The size of a topic with its own limits, or with an archive, does not depend on readers. */
  private boolean hasQuota(TopicConfig topic) {
    return !CleanupPolicy.of(topic).isCustom()
        && !topics.isSystemName(topic.name())
        && !MessageOrigin.isRetryOrDeadLetter(topic.name())
        && storage.archive().defaultMaxAge(topic.name()).isEmpty();
  }

  private List<TopicBacklog> measure(
      List<TopicConfig> limited, TopicReaders snapshot, long budget) {
    meter.begin(replays.measure());
    Map<String, BacklogMeter.Size> sizes = new HashMap<>();
    limited.forEach(it -> sizes.put(it.name(), sizeOf(it.name(), snapshot, false)));
    sizes.values().removeIf(it -> it.bytes() == 0 && it.forReplays().isEmpty());
    for (TopicBacklog estimated : withQuotas(sizes, budget)) {
      if (estimated.usedPercent() >= EXACT_PERCENT) {
        sizes.put(estimated.topic(), sizeOf(estimated.topic(), snapshot, true));
      }
    }
    releaseFinished(sizes, budget);
    return withQuotas(sizes, budget);
  }

  /** Releases finished messages where a topic would exceed its quota if they counted. */
  private void releaseFinished(Map<String, BacklogMeter.Size> sizes, long budget) {
    Map<String, BacklogMeter.Size> whole = new HashMap<>(sizes);
    whole.replaceAll((_, size) -> size.withReplays());
    Map<List<ReplayRetention.Part>, Long> excessBytes = new HashMap<>();
    for (TopicBacklog backlog : withQuotas(whole, budget)) {
      excessBytes.merge(
          Objects.requireNonNull(whole.get(backlog.topic())).forReplays(),
          backlog.bytes() - backlog.quotaBytes(),
          Math::max);
    }
    replays.release(excessBytes);
  }

  ReplayRetention replays() {
    return replays;
  }

  private BacklogMeter.Size sizeOf(String topic, TopicReaders snapshot, boolean exact) {
    return meter.measure(topics.readQueues(topic), snapshot.keepersOf(topic), exact);
  }

  private List<TopicBacklog> withQuotas(Map<String, BacklogMeter.Size> sizes, long budget) {
    Map<String, BacklogMeter.Size> sharing = new HashMap<>(sizes);
    List<TopicBacklog> backlogs = new ArrayList<>();
    sizes.forEach((topic, size) ->
        ownQuota(topic)
            .ifPresent(own -> {
              sharing.remove(topic);
              backlogs.add(new TopicBacklog(topic, size.group(), size.bytes(), own));
            }));
    Map<String, Long> ofAll = shares(sharing, BacklogMeter.Size::bytes, budget);
    Map<String, Long> ofExpired = shares(sharing, BacklogMeter.Size::expiredBytes, budget);
    long spare = spareBytes();
    sharing.forEach((topic, size) -> {
      long quota = ofAll.getOrDefault(topic, 1L);
      long room = Math.min(spare, ofExpired.getOrDefault(topic, 0L) - size.expiredBytes());
      long limit = room > 0 ? Math.max(quota, size.bytes() + room) : quota;
      backlogs.add(new TopicBacklog(topic, size.group(), size.bytes(), limit));
    });
    return backlogs;
  }

  /**
   * Returns the size at which each backlog equals the budget's unused part, but at least its part
   * of the reserve. Without a reserve, one backlog beyond the budget, as after an upgrade, would
   * stop all topics. A backlog below n larger ones gets 1/(n(n+1)) of the reserve; these parts add
   * up to 1 for any number of topics.
   */
  private static Map<String, Long> shares(
      Map<String, BacklogMeter.Size> sizes, ToLongFunction<BacklogMeter.Size> bytes, long budget) {
    long unused = budget - sizes.values().stream().mapToLong(bytes).sum();
    var ascending =
        Map.Entry.<String, BacklogMeter.Size>comparingByValue(Comparator.comparingLong(bytes));
    Map<String, Long> shares = new HashMap<>();
    long larger = 0;
    for (var entry : sizes.entrySet().stream().sorted(ascending.reversed()).toList()) {
      long own = bytes.applyAsLong(entry.getValue());
      long n = Math.max(1, larger);
      long reserve = Math.max(1, budget / RESERVE_DIVISOR / (n * (n + 1)));
      shares.put(entry.getKey(), Math.max(reserve, (own + unused) / 2));
      larger += own > 0 ? 1 : 0;
    }
    return shares;
  }

  private OptionalLong ownQuota(String topic) {
    TopicConfig config = topics.find(topic);
    return config == null ? OptionalLong.empty() : TopicAttributes.backlogBytes(config);
  }

  private void publish(List<TopicBacklog> backlogs, TopicReaders snapshot) {
    Map<String, TopicBacklog> before = refusing;
    evicting =
        backlogs.stream()
            .map(TopicBacklog::topic)
            .filter(it -> evicts(snapshot.keepersOf(it).keySet()))
            .collect(Collectors.toSet());
    large = backlogs.stream().filter(it -> it.usedPercent() >= EXACT_PERCENT).toList();
    Map<String, TopicBacklog> after =
        urgent().stream()
            .filter(TopicBacklog::isFull)
            .collect(Collectors.toUnmodifiableMap(TopicBacklog::topic, it -> it));
    refusing = after;
    after.values().stream()
        .filter(it -> !before.containsKey(it.topic()))
        .forEach(it -> LOG.warn("{}. {}", it.problem(), it.remedy()));
    before.keySet().stream()
        .filter(it -> !after.containsKey(it))
        .forEach(it -> LOG.info("topic {} is below its backlog quota, and accepts sends", it));
  }

  /** Whether a backlog of these groups loses its oldest messages in place of refusing sends. */
  private boolean evicts(Set<String> keepers) {
    return settings.disposable()
        || (settings.retention().unreadWhenFull()
            && keepers.stream().map(groups::stored).noneMatch(GroupRetentionPolicy::insists));
  }

  /** Returns the backlogs of the topics that refuse sends. Served from memory. */
  public Map<String, TopicBacklog> refusing() {
    return refusing;
  }

  /** Returns the backlogs that stop their topic, or soon will. */
  List<TopicBacklog> urgent() {
    return large.stream()
        .filter(
            it -> !evicting.contains(it.topic()) && it.usedPercent() >= TopicBacklog.URGENT_PERCENT)
        .toList();
  }

  /** Returns the backlogs that retention must shorten. */
  List<TopicBacklog> toEvict() {
    return large.stream().filter(it -> it.isFull() && evicting.contains(it.topic())).toList();
  }

  /** Returns the topics whose stored measurements are in use. */
  List<String> measuredTopics() {
    return large.stream().map(TopicBacklog::topic).toList();
  }
}

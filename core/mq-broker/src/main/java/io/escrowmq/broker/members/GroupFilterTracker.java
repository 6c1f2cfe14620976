package io.escrowmq.broker.members;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.filter.FilterCompiler;
import io.escrowmq.broker.filter.MemberFilter;
import io.escrowmq.broker.filter.MessageFilter;
import io.escrowmq.broker.filter.RetryFilter;
import io.escrowmq.broker.members.TopicFilters.Anonymous;
import io.escrowmq.broker.members.TopicFilters.Expression;
import io.escrowmq.broker.members.TopicFilters.Member;
import io.escrowmq.broker.members.TopicFilters.Puller;
import io.escrowmq.broker.runtime.GroupTopic;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * Tracks the filters of the consumers that share a group's position, so that no consumer skips a
 * message that another one wants. Thread-safe; only {@link #load} and {@link #store} block.
 */
public final class GroupFilterTracker {

  /** The longest time for which a lease keeps the filter of a consumer that has stopped. */
  private static final long MAX_LEASE_MS = Duration.ofMinutes(10).toMillis();

  /** The time that a consumer gets for its next request after a wait or a lease has ended. */
  private static final long MAX_PAUSE_MS = 15_000;

  private final TimeSource time;
  private final GroupFilterStore store;
  private final Map<String, Map<String, TopicFilters>> groups = new HashMap<>();
  private final Set<String> changedGroups = new HashSet<>();

  /** Copies for the reads, which take no lock. */
  private final Map<GroupTopic, List<MessageFilter>> published = new ConcurrentHashMap<>();

  private final AtomicLong version = new AtomicLong();

  GroupFilterTracker(TimeSource time, StoredAuditLog audit) {
    this.time = time;
    this.store = new GroupFilterStore(audit, time);
  }

  /** Returns a number that changes whenever a verdict on a message may have changed. */
  public long version() {
    return version.get();
  }

  /** Records the filter of a member's heartbeat, until the member leaves or replaces it. */
  synchronized void onHeartbeat(
      ClientConnection connection, String group, Subscription subscription, MessageFilter filter) {
    TopicFilters filters = filtersOf(group, subscription.topic());
    Expression expression = Expression.of(subscription);
    if (filters.holdsOther(new Member(connection), expression)) {
      release(filters, connection);
    }
    var _ = filters.hold(new Member(connection), expression, filter, Long.MAX_VALUE);
  }

  /** Ends the holds of a connection's member, except in the given topics. */
  synchronized void retainTopics(ClientConnection connection, String group, Set<String> topics) {
    groups
        .getOrDefault(group, Map.of())
        .forEach((topic, filters) -> {
          if (!topics.contains(topic)) {
            release(filters, connection);
          }
        });
  }

  /** Ends a hold of a heartbeat, and keeps that of the member's pulls. */
  synchronized void onUnknownFilter(ClientConnection connection, String group, String topic) {
    TopicFilters filters = groups.getOrDefault(group, Map.of()).get(topic);
    if (filters != null && filters.filterOf(new Member(connection)).isPresent()) {
      release(filters, connection);
    }
  }

  private void release(TopicFilters filters, ClientConnection connection) {
    filters.release(new Member(connection), time.steadyMs());
    filters.release(new Puller(connection), time.steadyMs());
  }

  /** Records the filter of a pull, and returns the filter with which the pull must read. */
  public synchronized MessageFilter onPull(
      PullRequest request, Subscription subscription, MessageFilter filter, long waitMs) {
    String group = request.consumerGroup();
    String topic = request.queue().topic();
    if (TopicNames.isRetryOf(group, topic)) {
      return forRetries(request.connection(), group, filter);
    }
    TopicFilters filters = filtersOf(group, topic);
    Puller puller = new Puller(request.connection());
    Expression expression = Expression.of(subscription);
    if (filters.holdsOther(puller, expression)) {
      filters.release(puller, time.steadyMs());
    }
    return asMember(group, topic, filters.hold(puller, expression, filter, untilMs(waitMs)));
  }

  /**
   * Records the filter of a pop, and returns the filter with which the pop must read. A connection
   * identifies no consumer here, because proxies and other shards forward pops.
   *
   * @param busyMs the time for which the consumer may wait or work before its next request
   */
  public synchronized MessageFilter onPop(
      PopRequest request, Subscription subscription, MessageFilter filter, long busyMs) {
    String group = request.consumerGroup();
    if (TopicNames.isRetryOf(group, request.topic())) {
      return forRetries(request.connection(), group, filter);
    }
    GroupTopic key = new GroupTopic(group, request.topic());
    MessageFilter shared = holdAnonymously(key, Expression.of(subscription), filter, busyMs);
    return asMember(group, request.topic(), shared);
  }

  private MessageFilter holdAnonymously(
      GroupTopic key, Expression expression, MessageFilter filter, long busyMs) {
    return filtersOf(key.group(), key.topic())
        .hold(new Anonymous(expression), expression, filter, untilMs(busyMs));
  }

  private long untilMs(long busyMs) {
    return time.steadyMs()
        + Math.clamp(busyMs + MAX_PAUSE_MS, TopicFilters.TIMEOUT_MS, MAX_LEASE_MS);
  }

  private MessageFilter asMember(String group, String topic, MessageFilter own) {
    GroupTopic key = new GroupTopic(group, topic);
    return new MemberFilter(own, () -> published.getOrDefault(key, List.of()));
  }

  private MessageFilter forRetries(ClientConnection connection, String group, MessageFilter own) {
    Map<String, MessageFilter> byTopic = new HashMap<>();
    groups
        .getOrDefault(group, Map.of())
        .forEach((topic, filters) ->
            filters
                .filterOf(new Member(connection))
                .or(() -> filters.filterOf(new Puller(connection)))
                .filter(_ -> filters.filters().size() > 1)
                .ifPresent(it -> byTopic.put(topic, asMember(group, topic, it))));
    return byTopic.isEmpty() || !own.matchesAll()
        ? own
        : new RetryFilter(message ->
            MessageProperties.find(message.propertiesText(), MessageProperties.RETRY_TOPIC)
                .map(byTopic::get)
                .orElse(own));
  }

  private TopicFilters filtersOf(String group, String topic) {
    return groups
        .computeIfAbsent(group, _ -> new HashMap<>())
        .computeIfAbsent(topic, _ -> new TopicFilters(() -> publish(group, topic)));
  }

  private void publish(String group, String topic) {
    List<MessageFilter> all = List.copyOf(filtersOf(group, topic).filters().values());
    GroupTopic key = new GroupTopic(group, topic);
    List<MessageFilter> before = all.isEmpty() ? published.remove(key) : published.put(key, all);
    version.incrementAndGet();
    if (before != null && before.size() > 1) {
      changedGroups.add(group);
    }
  }

  /** Forgets unused filters, and returns the groups whose waiting requests must read again. */
  public synchronized Set<String> expire() {
    for (Map<String, TopicFilters> topics : groups.values()) {
      topics.values().forEach(it -> it.expire(time.steadyMs()));
      topics.values().removeIf(it -> it.filters().isEmpty());
    }
    groups.values().removeIf(Map::isEmpty);
    Set<String> changed = Set.copyOf(changedGroups);
    changedGroups.clear();
    return changed;
  }

  /** Forgets the filters of deleted groups or topics. Members register theirs again. */
  public synchronized void remove(Predicate<GroupTopic> deleted) {
    groups.forEach(
        (group, topics) -> topics.keySet().removeIf(it -> deleted.test(new GroupTopic(group, it))));
    published.keySet().removeIf(deleted);
    version.incrementAndGet();
  }

  /** Keeps the filters that differed before the broker's start, until their members can return. */
  void load(FilterCompiler compiler) {
    var stored = store.load();
    synchronized (this) {
      stored.forEach((key, expressions) -> {
        for (Expression it : expressions) {
          Subscription subscription = new Subscription(key.topic(), it.type(), it.text(), 0);
          var _ = holdAnonymously(key, it, compiler.of(subscription), 0);
        }
      });
    }
  }

  /** Stores the filters that differ. */
  void store() {
    Map<GroupTopic, Set<Expression>> differing = new HashMap<>();
    synchronized (this) {
      published.forEach((key, filters) -> {
        if (filters.size() > 1) {
          differing.put(key, Set.copyOf(filtersOf(key.group(), key.topic()).filters().keySet()));
        }
      });
    }
    store.update(differing);
  }
}

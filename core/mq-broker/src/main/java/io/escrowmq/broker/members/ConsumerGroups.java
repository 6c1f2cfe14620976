package io.escrowmq.broker.members;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.ServerPush;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the members of consumer groups and their subscriptions. The state is in memory only and is
 * rebuilt from heartbeats after a restart. Thread-safe; never blocks.
 */
public final class ConsumerGroups {

  /**
   * A member counts as established, and is notified of changes at once, this long after it joined.
   * A newer member may still be waiting for its heartbeat response.
   */
  private static final long MIN_ESTABLISHED_AGE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * A member's registration in one group, and the time at which the member joined.
   *
   * @param pulls whether any heartbeat has asked for queues; one client can have both kinds of
   *     subscription
   */
  private record Member(
      Heartbeat.Consumer consumer,
      Map<String, Subscription> byTopic,
      long sinceNanos,
      boolean pulls) {
    static Member of(Heartbeat.Consumer consumer, @Nullable Member before, long nowNanos) {
      Map<String, Subscription> byTopic = newestByTopic(consumer);
      return before == null
          ? new Member(consumer, byTopic, nowNanos, !consumer.pops())
          : new Member(consumer, byTopic, before.sinceNanos, before.pulls || !consumer.pops());
    }

    boolean hasSameSubscriptions(Member other) {
      return pulls == other.pulls
          && byTopic.size() == other.byTopic.size()
          && byTopic.values().stream()
              .allMatch(mine -> {
                Subscription theirs = other.byTopic.get(mine.topic());
                return theirs != null
                    && theirs.expression().equals(mine.expression())
                    && theirs.expressionType().equals(mine.expressionType());
              });
    }
  }

  private final Map<String, Map<ClientEndpoint, Member>> groups = new HashMap<>();
  private final SharedClientIds sharedIds = new SharedClientIds();
  private final Predicate<String> notifies;
  private final QueueHandovers handover;
  private final ConsumeModeTracker modes;
  private final GroupFilterTracker filters;
  private final PopDropTracker popDrops;
  private final OutageTracker outages;
  private final TimeSource time;
  private final RebalanceNotifier rebalanceNotifier;

  public ConsumerGroups(Predicate<String> notifies, BrokerRuntime runtime, StoredAuditLog audit) {
    this.notifies = notifies;
    this.handover = new QueueHandovers(runtime);
    this.time = runtime.time();
    this.modes = new ConsumeModeTracker(time);
    this.filters = new GroupFilterTracker(time, audit);
    this.popDrops = new PopDropTracker(runtime, audit);
    this.outages = new OutageTracker(time);
    this.rebalanceNotifier = new RebalanceNotifier(runtime, new GroupNotifier());
  }

  /** Returns the component that coordinates the handover of queues between members. */
  public QueueHandovers handover() {
    return handover;
  }

  /** Returns the component that reports the messages that POP consumers may drop. */
  public PopDropTracker popDrops() {
    return popDrops;
  }

  /** Returns the component that tracks the listeners that wait for a dependency. */
  public OutageTracker outages() {
    return outages;
  }

  /** Returns the component that detects groups that both pop and pull. */
  public ConsumeModeTracker modes() {
    return modes;
  }

  /** Returns the component that knows the filters of each group's consumers. */
  public GroupFilterTracker filters() {
    return filters;
  }

  /**
   * Returns the heartbeat's subscriptions to topics that this member did not subscribe to before.
   */
  public List<Subscription> added(ClientEndpoint member, Heartbeat.Consumer consumer) {
    Member before;
    synchronized (this) {
      before = groups.getOrDefault(consumer.group(), Map.of()).get(member);
    }
    return consumer.subscriptions().stream().filter(it -> isNew(it, before)).toList();
  }

  /**
   * Registers or renews a member, and schedules a notification of the group if anything changed.
   *
   * @return true if an existing member changed its subscriptions
   */
  public boolean join(ClientEndpoint member, Heartbeat.Consumer consumer) {
    long nowNanos = time.nanos();
    Member before;
    boolean changed;
    synchronized (this) {
      Map<ClientEndpoint, Member> members =
          groups.computeIfAbsent(consumer.group(), _ -> new LinkedHashMap<>());
      before = members.get(member);
      Member now = Member.of(consumer, before, nowNanos);
      members.put(member, now);
      changed = before == null || !before.hasSameSubscriptions(now);
      sharedIds.onHeartbeat(consumer.group(), member, nowNanos);
    }
    Set<String> outdated =
        before == null ? handover.membersWithCurrentList(consumer.group()) : Set.of();
    if (before == null && consumer.model() == Heartbeat.MessageModel.CLUSTERING) {
      handover.joined(consumer.group(), member.clientId());
    }
    if (changed) {
      changed(consumer.group(), member, outdated);
    }
    return before != null && changed;
  }

  public void leave(ClientEndpoint member, String group) {
    boolean left = false;
    boolean gone = false;
    synchronized (this) {
      Map<ClientEndpoint, Member> members = groups.get(group);
      if (members != null && members.remove(member) != null) {
        left = true;
        gone = sharedIds.left(group, member);
        if (members.isEmpty()) {
          groups.remove(group);
          modes.onLastMemberLeft(group);
        }
      }
    }
    filters.retainTopics(member.connection(), group, Set.of());
    Set<String> outdated = gone ? handover.membersWithCurrentList(group) : Set.of();
    if (gone) {
      handover.left(group, member.clientId());
    }
    if (left) {
      changed(group, member, outdated);
    }
  }

  public void leaveAll(ClientConnection connection) {
    List<Map.Entry<String, ClientEndpoint>> left = new ArrayList<>();
    synchronized (this) {
      groups.forEach((group, members) ->
          members.keySet().stream()
              .filter(member -> member.connection().equals(connection))
              .forEach(member -> left.add(Map.entry(group, member))));
    }
    left.forEach(one -> leave(one.getValue(), one.getKey()));
  }

  /** Returns the group's distinct client ids, sorted. */
  public List<String> members(String group) {
    TreeSet<String> ids = new TreeSet<>();
    synchronized (this) {
      groups.getOrDefault(group, Map.of()).keySet().forEach(it -> ids.add(it.clientId()));
    }
    return List.copyOf(ids);
  }

  /** Returns the sorted ids of the members that may pull, or of all members if there is none. */
  synchronized List<String> assignableMembers(String group) {
    List<String> pulling =
        groups.getOrDefault(group, Map.of()).entrySet().stream()
            .filter(it -> it.getValue().pulls())
            .map(it -> it.getKey().clientId())
            .distinct()
            .sorted()
            .toList();
    return pulling.isEmpty() ? members(group) : pulling;
  }

  /** Returns the registration of the member with this connection or this client id. */
  public synchronized Optional<Heartbeat.Consumer> membership(
      String group, ClientConnection connection, String clientId) {
    Map<ClientEndpoint, Member> members = groups.getOrDefault(group, Map.of());
    return Optional.ofNullable(members.get(new ClientEndpoint(connection, clientId)))
        .or(() ->
            members.entrySet().stream()
                .filter(it ->
                    it.getKey().connection().equals(connection)
                        || it.getKey().clientId().equals(clientId))
                .map(Map.Entry::getValue)
                .findFirst())
        .map(Member::consumer);
  }

  /** Returns the group's client ids that are used by more than one live client, sorted. */
  public synchronized List<String> sharedIds(String group) {
    return sharedIds.of(group);
  }

  /** Returns the number of shared client ids in all groups. */
  public synchronized long sharedIdCount() {
    return sharedIds.count();
  }

  /**
   * Whether the group is in use, on any protocol: the group has a member, or recent activity of a
   * consumer that never joins, as over HTTP. Requests from before the last member left do not
   * count, so that a stopped application's group is free at once.
   */
  public boolean isActive(String group) {
    return online(group) || modes.hasRecentActivity(group);
  }

  /** Returns the details of {@link #isActive}, given the topics with unacknowledged messages. */
  public GroupUse useOf(String group, Set<String> topicsInFlight) {
    return online(group)
        ? new GroupUse(members(group), false, 0)
        : modes.useOf(group, topicsInFlight);
  }

  public synchronized boolean online(String group) {
    return groups.containsKey(group);
  }

  /**
   * Returns the group's subscription to the topic: that of the member on this connection or, if
   * there is none, the newest among the other members up to the version that the client has. A
   * newer one is another client's, whose messages this client would drop.
   */
  public synchronized Optional<Subscription> subscription(
      ClientConnection connection, String group, String topic, long version) {
    Map<ClientEndpoint, Member> members = groups.getOrDefault(group, Map.of());
    Optional<Subscription> own = Optional.empty();
    Optional<Subscription> others = Optional.empty();
    for (Map.Entry<ClientEndpoint, Member> member : members.entrySet()) {
      Subscription found = member.getValue().byTopic.get(topic);
      if (member.getKey().connection().equals(connection)) {
        own = newer(own, found);
      } else if (found != null && (version == 0 || found.version() <= version)) {
        others = newer(others, found);
      }
    }
    return own.isPresent() ? own : others;
  }

  /** Whether the group's member on this connection consumes in broadcasting mode. */
  public synchronized boolean broadcasts(ClientConnection connection, String group) {
    return groups.getOrDefault(group, Map.of()).entrySet().stream()
        .anyMatch(member ->
            member.getKey().connection().equals(connection)
                && member.getValue().consumer().model() == Heartbeat.MessageModel.BROADCASTING);
  }

  /** Returns the client's broadcasting consumers of the topic, in all groups. */
  public synchronized List<GroupDirectory.Consumer> broadcasting(String clientId, String topic) {
    return groups.keySet().stream()
        .flatMap(group -> all(group).stream())
        .filter(it -> it.clientId().equals(clientId))
        .filter(it -> it.membership().model() == Heartbeat.MessageModel.BROADCASTING)
        .filter(
            it -> it.membership().subscriptions().stream().anyMatch(s -> s.topic().equals(topic)))
        .toList();
  }

  public synchronized List<GroupDirectory.Consumer> all(String group) {
    return groups.getOrDefault(group, Map.of()).entrySet().stream()
        .map(member ->
            new GroupDirectory.Consumer(
                member.getKey().connection(),
                member.getKey().clientId(),
                member.getValue().consumer()))
        .toList();
  }

  public synchronized long count() {
    return groups.values().stream().mapToLong(Map::size).sum();
  }

  static Map<String, Subscription> newestByTopic(Heartbeat.Consumer consumer) {
    Map<String, Subscription> byTopic = new HashMap<>();
    for (Subscription subscription : consumer.subscriptions()) {
      byTopic.merge(
          subscription.topic(), subscription, (a, b) -> a.version() >= b.version() ? a : b);
    }
    return byTopic;
  }

  private static boolean isNew(Subscription subscription, @Nullable Member before) {
    return before == null || !before.byTopic.containsKey(subscription.topic());
  }

  private static Optional<Subscription> newer(
      Optional<Subscription> known, @Nullable Subscription found) {
    if (found == null) {
      return known;
    }
    return known.isPresent() && known.get().version() >= found.version()
        ? known
        : Optional.of(found);
  }

  private void changed(String group, ClientEndpoint member, Set<String> outdated) {
    boolean alone;
    synchronized (this) {
      alone = groups.getOrDefault(group, Map.of()).keySet().stream().allMatch(member::equals);
    }
    if (notifies.test(group)) {
      rebalanceNotifier.changed(group, member, alone, outdated);
    }
  }

  private final class GroupNotifier implements RebalanceNotifier.MemberNotifier {

    @Override
    public Set<ClientEndpoint> notifyAtOnce(
        String group, ClientEndpoint changed, Set<String> clientIds, boolean allEstablished) {
      long latest = time.nanos() - MIN_ESTABLISHED_AGE_NANOS;
      Set<ClientEndpoint> notified = new HashSet<>();
      synchronized (ConsumerGroups.this) {
        groups
            .getOrDefault(group, Map.of())
            .forEach((member, registration) -> {
              boolean wanted =
                  clientIds.contains(member.clientId())
                      || (allEstablished && registration.sinceNanos() <= latest);
              if (wanted && !member.equals(changed)) {
                notified.add(member);
              }
            });
      }
      notified.forEach(member -> notifyMember(group, member));
      return notified;
    }

    @Override
    public void notifyMembers(String group, Set<ClientEndpoint> excluded) {
      List<ClientEndpoint> members;
      synchronized (ConsumerGroups.this) {
        members = List.copyOf(groups.getOrDefault(group, Map.of()).keySet());
      }
      members.stream()
          .filter(it -> !excluded.contains(it))
          .forEach(member -> notifyMember(group, member));
    }

    private void notifyMember(String group, ClientEndpoint member) {
      // A client that misses this notification detects the change in its periodic rebalance, every
      // 20 s.
      boolean _ = member.connection().push(new ServerPush.MembersChanged(group));
    }
  }
}

package io.escrowmq.server.overview;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.operating.GroupStatus;
import io.escrowmq.broker.operating.QueueStatus;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.GroupRetentionPolicy;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.LinkServices;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Explains the lag that the broker reports for its consumer groups: its cause and its age. Not
 * thread-safe.
 */
public final class GroupLags {

  /**
   * A group with members and no failing messages counts as slow if its oldest unread message is
   * older than this.
   */
  private static final long SLOW_AFTER_MS = 60_000;

  /**
   * A group without consumers counts as abandoned if its oldest unread message is older than this.
   * {@link #ABANDONED_WITH_LOSS_MS} applies instead if retention has already deleted unread
   * messages.
   */
  private static final long ABANDONED_AFTER_MS = Duration.ofDays(7).toMillis();

  private static final long ABANDONED_WITH_LOSS_MS = Duration.ofDays(2).toMillis();

  private final BrokerServices broker;
  private final Function<String, GroupStatus> reader;
  private final Map<String, GroupStatus> statuses = new HashMap<>();
  private final Map<String, Set<String>> subscribedTopics = new HashMap<>();
  private final Map<QueueStatus, OptionalLong> storeTimes = new HashMap<>();

  private GroupLags(BrokerServices broker, Function<String, GroupStatus> reader) {
    this.broker = broker;
    this.reader = reader;
  }

  private GroupLags(BrokerServices broker, List<GroupStatus> all) {
    this(
        broker,
        group ->
            new GroupStatus(
                group,
                Optional.empty(),
                Optional.empty(),
                false,
                0,
                List.of(),
                List.of(),
                false,
                0));
    all.forEach(status -> statuses.put(status.group(), status));
  }

  /** Creates an instance for queries about all groups. Reads all offsets immediately. */
  public static GroupLags ofAll(BrokerServices broker) {
    return new GroupLags(broker, BrokerAdmin.of(broker).groups().statuses());
  }

  /** Creates an instance for queries about a few groups. Reads each group's offsets on demand. */
  public static GroupLags ofSome(BrokerServices broker) {
    return new GroupLags(broker, BrokerAdmin.of(broker).groups()::status);
  }

  /**
   * Creates an instance for queries about all groups that read a topic. Their offsets in other
   * topics are ignored.
   */
  public static GroupLags inTopic(BrokerServices broker, String topic) {
    return new GroupLags(broker, BrokerAdmin.of(broker).groups().statusesIn(topic));
  }

  /** A group and one topic that it reads. */
  public record GroupTopic(String group, String topic) {}

  /** The reason why a group lags. */
  public enum Cause {
    /** The group has no lag, or only recent messages are unread. */
    NONE,
    /** The group has no consumer. */
    NO_MEMBER,
    /** Messages failed and wait for a retry. */
    FAILING,
    /** The group has members, but they do not keep up. */
    SLOW,
    /** A queue or an ordering key has stopped at a message. */
    BLOCKED,
    /** An operator has paused the group. */
    PAUSED,
    /** The consumers wait for a dependency that is down. */
    DEPENDENCY_DOWN
  }

  /** Returns the names of all groups in sorted order. */
  public static List<String> names(BrokerServices broker) {
    return broker.topics().list().stream()
        .map(TopicConfig::name)
        .filter(topic -> TopicNames.isRetry(topic) && !TopicNames.isPopRetry(topic))
        .map(TopicNames::groupOf)
        .toList();
  }

  /** Reads the groups that are not known yet in one call. */
  public void load(List<String> groups) {
    List<String> unknown = groups.stream().filter(it -> !statuses.containsKey(it)).toList();
    if (!unknown.isEmpty()) {
      BrokerAdmin.of(broker)
          .groups()
          .statusesOf(unknown)
          .forEach(it -> statuses.put(it.group(), it));
    }
  }

  public GroupStatus status(String group) {
    return statuses.computeIfAbsent(group, reader);
  }

  /** Returns the group's lag: unconsumed messages plus messages that wait for a retry. */
  public long lag(String group) {
    return status(group).lag();
  }

  /** Returns the number of unconsumed messages in the group's queues. */
  public long unread(String group) {
    return lag(group) - waitingForRetry(group);
  }

  /** False if the group stores its offsets itself or has not started consuming. */
  public boolean hasOffsets(String group) {
    return !status(group).queues().isEmpty();
  }

  /** Returns the number of messages that the group has sent back, and that wait for a retry. */
  public long waitingForRetry(String group) {
    return status(group).waitingForRetry();
  }

  /**
   * Returns the reason why the group lags. Reads messages only to tell whether the group is slow.
   */
  public Cause cause(String group, long nowMs) {
    GroupStatus status = status(group);
    if (status.pausedAt().isPresent()) {
      return Cause.PAUSED;
    }
    if (status.outage().isPresent()) {
      return Cause.DEPENDENCY_DOWN;
    }
    // A link to another site keeps its offsets in a group that never has members. LinkInspection
    // reports the problems of links.
    if (group.startsWith(LinkServices.GROUP_PREFIX) || status.lag() == 0) {
      return Cause.NONE;
    }
    if (!status.active()) {
      return Cause.NO_MEMBER;
    }
    if (lagging(group).anyMatch(it -> it.blocker().isPresent() || it.keys().blocked() > 0)) {
      return Cause.BLOCKED;
    }
    if (status.retrying() > 0) {
      return Cause.FAILING;
    }
    boolean old =
        lagging(group)
            .filter(it -> isSubscribed(group, it.queue().topic()))
            .anyMatch(it -> nowMs - oldestAvailableMs(it).orElse(nowMs) > SLOW_AFTER_MS);
    return old ? Cause.SLOW : Cause.NONE;
  }

  /** More consumers would not help a message that waits for a delay or a dead letter. */
  private OptionalLong oldestAvailableMs(QueueStatus queue) {
    return queue.keys().keys() == 0
        ? oldestMs(queue)
        : storedAtMs(broker, queue.queue(), queue.keys().firstAvailable());
  }

  /**
   * Returns the number of the group's unread messages, excluding topics to which no member
   * subscribes any more.
   */
  public long lagInSubscribedTopics(String group) {
    return lagging(group)
        .filter(it -> isSubscribed(group, it.queue().topic()))
        .mapToLong(QueueStatus::lag)
        .sum();
  }

  /** Returns the lag of each group in each of its topics. For instances from {@link #ofAll}. */
  public Map<GroupTopic, Long> byTopic() {
    Map<GroupTopic, Long> lags = new HashMap<>();
    statuses.forEach((group, status) ->
        status
            .queues()
            .forEach(
                it -> lags.merge(new GroupTopic(group, it.queue().topic()), it.lag(), Long::sum)));
    return lags;
  }

  /**
   * Whether the group is abandoned: it has no consumers, and its oldest unread message is a week
   * old, or two days old if older unread messages were already deleted.
   */
  public boolean isAbandoned(String group, long nowMs) {
    return !status(group).active() && lagging(group).anyMatch(it -> isOld(it, nowMs));
  }

  /** Like {@link #isAbandoned(String, long)}, for a topic to which no consumer subscribes. */
  public boolean isAbandoned(GroupTopic groupTopic, long nowMs) {
    boolean subscribed =
        status(groupTopic.group()).active() && isSubscribed(groupTopic.group(), groupTopic.topic());
    return !subscribed
        && lagging(groupTopic.group())
            .filter(it -> it.queue().topic().equals(groupTopic.topic()))
            .anyMatch(it -> isOld(it, nowMs));
  }

  /**
   * Returns the lag of a group that keeps its unfinished messages, in the queues whose oldest such
   * message has outlasted the retention; 0 for any other group.
   */
  public long keptBacklog(String group, long nowMs) {
    return keptQueues(group, nowMs).mapToLong(QueueStatus::lag).sum();
  }

  /** Returns the topics with old unread messages. */
  Stream<String> topicsWithOldBacklog(String group, long nowMs) {
    return lagging(group)
        .filter(it -> nowMs - oldestMs(it).orElse(nowMs) > SLOW_AFTER_MS)
        .map(it -> it.queue().topic())
        .filter(topic -> !TopicNames.isRetry(topic))
        .distinct();
  }

  /** Returns the topics of the {@link #keptBacklog} to which no running consumer subscribes. */
  Stream<String> keptUnsubscribedTopics(String group, long nowMs) {
    return keptQueues(group, nowMs)
        .map(it -> it.queue().topic())
        .distinct()
        .filter(topic -> !TopicNames.isRetry(topic) && !isSubscribed(group, topic));
  }

  private Stream<QueueStatus> keptQueues(String group, long nowMs) {
    if (lag(group) == 0
        || broker.operations().groups().find(group).filter(GroupRetentionPolicy::keeps).isEmpty()) {
      return Stream.empty();
    }
    return lagging(group)
        .filter(it -> nowMs - oldestMs(it).orElse(nowMs) > retentionMs(it.queue().topic()));
  }

  private long retentionMs(String topic) {
    Optional<Duration> retention = broker.operations().retention().keptFor(topic);
    return retention.map(Duration::toMillis).orElse(Long.MAX_VALUE);
  }

  private boolean isOld(QueueStatus queue, long nowMs) {
    boolean lost = queue.offset() < queue.bounds().min();
    return nowMs - oldestMs(queue).orElse(nowMs)
        > (lost ? ABANDONED_WITH_LOSS_MS : ABANDONED_AFTER_MS);
  }

  /**
   * Whether a member of the group subscribes to the topic. Also true if the group has no
   * subscriptions at all, because members that assign their own queues read without subscribing.
   */
  private boolean isSubscribed(String group, String topic) {
    Set<String> topics =
        subscribedTopics.computeIfAbsent(
            group,
            _ ->
                broker.operations().groups().consumers(group).stream()
                    .flatMap(it -> it.membership().subscriptions().stream())
                    .map(Subscription::topic)
                    .collect(Collectors.toSet()));
    return topics.isEmpty() || topics.contains(topic);
  }

  /**
   * Returns the store time of the group's oldest unread message, in milliseconds since the epoch,
   * or empty if there is none. Reads one message from each queue with lag.
   */
  public OptionalLong oldestUnreadMs(String group) {
    return lagging(group).flatMapToLong(it -> oldestMs(it).stream()).min();
  }

  /** Returns the store time of the queue's oldest unconsumed message, if there is one. */
  public OptionalLong oldestMs(QueueStatus queue) {
    return queue.lag() == 0
        ? OptionalLong.empty()
        : storeTimes.computeIfAbsent(queue, _ -> storedAtMs(broker, queue.queue(), queue.offset()));
  }

  private Stream<QueueStatus> lagging(String group) {
    return status(group).queues().stream().filter(it -> it.lag() > 0);
  }

  /**
   * Returns the store time of the first message at or after the offset, in milliseconds since the
   * epoch.
   */
  public static OptionalLong storedAtMs(BrokerServices broker, QueueId queue, long offset) {
    long first = Math.max(offset, broker.offsets().bounds(queue).min());
    return ArchiveFallback.orElse(
        () ->
            broker.offsets().headers().look(queue, first, 1).stream()
                .mapToLong(Message::storeTimeMs)
                .findFirst(),
        ArchiveException::estimatedStoreMs);
  }

  /** Returns the cause to report for a group that lags on two brokers. */
  public static Cause moreUrgent(Cause a, Cause b) {
    List<Cause> byUrgency =
        List.of(
            Cause.PAUSED,
            Cause.DEPENDENCY_DOWN,
            Cause.BLOCKED,
            Cause.FAILING,
            Cause.NO_MEMBER,
            Cause.SLOW,
            Cause.NONE);
    return byUrgency.indexOf(a) <= byUrgency.indexOf(b) ? a : b;
  }
}

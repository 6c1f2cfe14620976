package io.escrowmq.broker.offsets;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.GroupTopic;
import io.escrowmq.broker.runtime.QueueOrigins;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.GroupStartPosition;
import io.escrowmq.broker.topics.ReadChecks;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.LinkServices;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Decides where a group starts in a queue in which it has no offset. A group is new to a topic only
 * if it has no offset in any of the topic's queues, and only a new group may start at the end. Any
 * other group starts at the queue's oldest message, because the queue was added or not yet read. A
 * new group starts where its client states, or else at its {@link GroupStartPosition}, or else at
 * the client's default. The end counts as a default, because official clients send it when the
 * application states nothing. A group that has read a deleted topic of the same name ignores that
 * default. Thread-safe; blocks.
 */
public final class StartOffsets implements BrokerFeature {

  /** The time in which the members of a new group choose its start, one queue after another. */
  private static final long CHOICE_TIMEOUT_MS = Duration.ofMinutes(2).toMillis();

  /** The queues in which the members of a new group choose its start. */
  private record Choice(Set<QueueId> queues, long untilMs) {}

  private final Map<GroupTopic, Choice> choices = new ConcurrentHashMap<>();
  private final BlockStorage storage;
  private final ReadChecks checks;
  private final GroupCursors offsets;
  private final RewindGuard rewindGuard;
  private final TimeSource time;

  public StartOffsets(
      BlockStorage storage,
      ReadChecks checks,
      GroupCursors offsets,
      RewindGuard rewindGuard,
      TimeSource time) {
    this.storage = storage;
    this.checks = checks;
    this.offsets = offsets;
    this.rewindGuard = rewindGuard;
    this.time = time;
  }

  /**
   * Starts a new group that wants only new messages. Without stored offsets, a client that
   * restarted before its first commit would start at the new end, and skip messages. Also starts a
   * group that keeps unfinished messages, because only offsets name its topics while it is down.
   */
  public void subscribed(Heartbeat.Consumer consumer, Subscription subscription) {
    if (consumer.model() != Heartbeat.MessageModel.CLUSTERING
        || TopicNames.isRetry(subscription.topic())) {
      return;
    }
    Optional<GroupStartPosition> position =
        checks.groups().startPosition(consumer.group(), subscription.topic());
    if (position.isPresent()) {
      startConfigured(consumer, subscription.topic(), position.get());
    } else {
      startByDefault(consumer, subscription);
    }
  }

  private void startConfigured(
      Heartbeat.Consumer consumer, String topic, GroupStartPosition position) {
    String group = consumer.group();
    checks.requireNotStreamInput(group, topic);
    if (offsets.hasStarted(group, topic)) {
      return;
    }
    if (consumer.from() == Heartbeat.ConsumeFrom.TIMESTAMP) {
      offerChoice(group, topic, Set.copyOf(checks.topics().readQueues(topic)));
    } else if (statesFirstOffset(consumer)) {
      initialize(group, topic, this::oldest);
    } else {
      initialize(group, topic, queue -> offsetAt(queue, position));
    }
  }

  /** The heartbeat of an official pull consumer does not show the application's setting. */
  private static boolean statesFirstOffset(Heartbeat.Consumer consumer) {
    return consumer.from() == Heartbeat.ConsumeFrom.FIRST_OFFSET
        && consumer.type() != Heartbeat.ConsumeType.ACTIVELY
        && !consumer.groupDefaults();
  }

  private void startByDefault(Heartbeat.Consumer consumer, Subscription subscription) {
    boolean fromEnd = consumer.from() == Heartbeat.ConsumeFrom.LAST_OFFSET;
    boolean keeps = checks.groups().retentionPolicy(consumer.group()).keepsUnfinished();
    if (fromEnd || (keeps && consumer.from() == Heartbeat.ConsumeFrom.FIRST_OFFSET)) {
      checks.requireNotStreamInput(consumer.group(), subscription.topic());
      // A pull consumer may keep its offsets itself, and offsets of 0 would show a false lag.
      if (keeps
          || consumer.type() != Heartbeat.ConsumeType.ACTIVELY
          || !trimmedQueues(subscription.topic()).isEmpty()) {
        start(consumer.group(), subscription.topic(), fromEnd);
      }
    }
  }

  /**
   * Stores the offsets of a new group in all queues of the topic. Does nothing for any other group.
   *
   * @param fromEnd whether to skip the stored messages of queues that have lost their first
   *     message, unless the group has a start position
   */
  public void start(String group, String topic, boolean fromEnd) {
    if (offsets.hasStarted(group, topic)) {
      return;
    }
    Optional<GroupStartPosition> position = checks.groups().startPosition(group, topic);
    if (position.isPresent()) {
      initialize(group, topic, queue -> offsetAt(queue, position.get()));
    } else {
      boolean skips = fromEnd && !isFormerReader(group, topic);
      initialize(
          group,
          topic,
          queue ->
              skips && !storage.hasFirstMessageLocally(queue)
                  ? skipBacklog(group, queue)
                  : oldest(queue));
    }
  }

  private void initialize(String group, String topic, Function<QueueId, Long> start) {
    Map<QueueId, Long> first = new HashMap<>();
    checks.topics().readQueues(topic).forEach(queue -> first.put(queue, start.apply(queue)));
    offsets.initialize(group, topic, first);
  }

  private long skipBacklog(String group, QueueId queue) {
    long end = rewindGuard.startOffset(queue, storage.log().bounds(queue).max());
    offsets.of(group, queue).onStart(end);
    return end;
  }

  private long offsetAt(QueueId queue, GroupStartPosition position) {
    return position.isEarliest() ? oldest(queue) : storage.log().offsetAt(queue, position.timeMs());
  }

  private long oldest(QueueId queue) {
    return storage.log().bounds(queue).min();
  }

  /**
   * Returns the start of a pulling group that has no offset in the queue, or empty if the group is
   * new and its client chooses, for example by time.
   */
  public OptionalLong ofPull(String group, QueueId queue) {
    Optional<GroupStartPosition> position = checks.groups().startPosition(group, queue.topic());
    if (position.isEmpty() && storage.hasFirstMessageLocally(queue)) {
      return OptionalLong.of(oldest(queue));
    }
    long nowMs = time.steadyMs();
    choices.values().removeIf(choice -> choice.untilMs() <= nowMs);
    GroupTopic key = new GroupTopic(group, queue.topic());
    Choice choice = choices.get(key);
    if (choice != null && choice.queues().contains(queue)) {
      return OptionalLong.empty();
    }
    if (offsets.hasStarted(group, queue.topic())
        || (position.isEmpty() && isFormerReader(group, queue.topic()))) {
      return OptionalLong.of(oldest(queue));
    }
    if (position.isPresent()) {
      // After the first commit, the other queues would start at their oldest message.
      start(group, queue.topic(), false);
      return offsets.find(group, queue);
    }
    if (checks.groups().contains(group)) {
      Set<QueueId> trimmed = trimmedQueues(queue.topic());
      offerChoice(group, queue.topic(), trimmed);
      trimmed.forEach(it -> offsets.of(group, it).expectStart());
    }
    return OptionalLong.empty();
  }

  private boolean isFormerReader(String group, String topic) {
    return QueueOrigins.isFormerReader(storage.tables(), group, topic);
  }

  /**
   * Deletes the positions of all groups in a deleted topic, so that a later topic of that name has
   * none of their lag, leases and evidence.
   */
  @Override
  public void onTopicDeleted(String topic) {
    if (!TopicNames.isRetry(topic)) { // the offsets in a retry topic follow their group
      offsets
          .inTopics(Set.of(topic))
          .forEach((group, own) -> {
            if (!mirrorsOtherPositions(group, topic)) {
              removeReader(group, topic, own.keySet());
            }
          });
    }
    choices.keySet().removeIf(it -> it.topic().equals(topic));
  }

  /** Streams and links keep their own positions, and report the unread messages as lost. */
  private boolean mirrorsOtherPositions(String group, String topic) {
    return group.startsWith(LinkServices.GROUP_PREFIX) || checks.readsAsStream().test(group, topic);
  }

  private void removeReader(String group, String topic, Set<QueueId> queues) {
    offsets.delete(
        group, topic::equals, List.of(QueueOrigins.putFormerReader(group, topic, time.nowMs())));
    if (checks.groups().retentionPolicy(group).keepsUnfinished()) {
      // Only offsets make retention keep the new topic's messages while the group is stopped.
      offsets.initialize(
          group, topic, queues.stream().collect(Collectors.toMap(it -> it, this::oldest)));
    }
  }

  @Override
  public void onGroupDeleted(String group, boolean withOffsets) {
    if (withOffsets) {
      choices.keySet().removeIf(it -> it.group().equals(group));
      QueueOrigins.deleteFormerReader(storage, group);
    }
  }

  private void offerChoice(String group, String topic, Set<QueueId> queues) {
    choices.put(
        new GroupTopic(group, topic), new Choice(queues, time.steadyMs() + CHOICE_TIMEOUT_MS));
  }

  private Set<QueueId> trimmedQueues(String topic) {
    Set<QueueId> queues = new HashSet<>(checks.topics().readQueues(topic));
    queues.removeIf(storage::hasFirstMessageLocally);
    return queues;
  }
}

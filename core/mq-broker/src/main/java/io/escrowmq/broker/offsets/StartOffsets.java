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
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Decides where a group starts in a queue in which it has no offset: at the oldest message, unless
 * the group is new to the topic and its client or its {@link GroupStartPosition} states a time. A
 * group is new only if it has no offset in any of the topic's queues. A request to start at the end
 * is ignored, because official clients send it when the application states nothing. Thread-safe;
 * blocks.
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
  private final Predicate<String> hasMembers;
  private final TimeSource time;

  public StartOffsets(
      BlockStorage storage,
      ReadChecks checks,
      GroupCursors offsets,
      Predicate<String> hasMembers,
      TimeSource time) {
    this.storage = storage;
    this.checks = checks;
    this.offsets = offsets;
    this.hasMembers = hasMembers;
    this.time = time;
  }

  /**
   * Stores a new group's offsets, because only offsets name its topics while it is down. A pull
   * consumer may keep its offsets itself, so its group starts only with its first query.
   */
  public void subscribed(Heartbeat.Consumer consumer, Subscription subscription) {
    String group = consumer.group();
    String topic = subscription.topic();
    if (consumer.model() != Heartbeat.MessageModel.CLUSTERING || TopicNames.isRetry(topic)) {
      return;
    }
    boolean configured = checks.groups().startPosition(group, topic).isPresent();
    if (!configured && consumer.type() == Heartbeat.ConsumeType.ACTIVELY) {
      return;
    }
    checks.requireNotStreamInput(group, topic);
    if (offsets.hasStarted(group, topic)) {
      return;
    }
    if (consumer.from() == Heartbeat.ConsumeFrom.TIMESTAMP) {
      offerChoice(group, topic, configured);
    } else if (statesFirstOffset(consumer)) {
      initialize(group, topic, this::oldest);
    } else {
      start(group, topic);
    }
  }

  /** The heartbeat of an official pull consumer does not show the application's setting. */
  private static boolean statesFirstOffset(Heartbeat.Consumer consumer) {
    return consumer.from() == Heartbeat.ConsumeFrom.FIRST_OFFSET
        && consumer.type() != Heartbeat.ConsumeType.ACTIVELY
        && !consumer.groupDefaults();
  }

  /** Stores the offsets of a new group in all queues of the topic. Does nothing for any other. */
  public void start(String group, String topic) {
    if (!offsets.hasStarted(group, topic)) {
      Optional<GroupStartPosition> position = checks.groups().startPosition(group, topic);
      initialize(
          group,
          topic,
          queue -> position.orElse(GroupStartPosition.OLDEST).in(storage.log(), queue));
    }
  }

  private void initialize(String group, String topic, Function<QueueId, Long> start) {
    Map<QueueId, Long> first = new HashMap<>();
    checks.topics().readQueues(topic).forEach(queue -> first.put(queue, start.apply(queue)));
    offsets.initialize(group, topic, first);
  }

  private long oldest(QueueId queue) {
    return storage.log().bounds(queue).min();
  }

  /**
   * Returns the start of a pulling group that has no offset in the queue, or empty if the group is
   * new and its client chooses by time.
   */
  public OptionalLong ofPull(String group, QueueId queue) {
    long nowMs = time.steadyMs();
    choices.values().removeIf(choice -> choice.untilMs() <= nowMs);
    String topic = queue.topic();
    Choice choice = choices.get(new GroupTopic(group, topic));
    if (choice != null) {
      return choice.queues().contains(queue)
          ? OptionalLong.empty()
          : OptionalLong.of(oldest(queue));
    }
    if (checks.groups().startPosition(group, topic).isPresent()
        || (hasMembers.test(group) && !TopicNames.isRetry(topic))) {
      start(group, topic);
    }
    return OptionalLong.of(offsets.find(group, queue).orElseGet(() -> oldest(queue)));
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
    if (checks.groups().keepsUnfinished(group)) {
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

  /** As in RocketMQ, a queue that has its first message is by default read whole. */
  private void offerChoice(String group, String topic, boolean configured) {
    Set<QueueId> queues = new HashSet<>(checks.topics().readQueues(topic));
    if (!configured) {
      queues.removeIf(storage::hasFirstMessageLocally);
      queues.forEach(it -> offsets.of(group, it).expectStart());
    }
    choices.put(
        new GroupTopic(group, topic), new Choice(queues, time.steadyMs() + CHOICE_TIMEOUT_MS));
  }
}

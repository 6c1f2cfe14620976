package io.escrowmq.broker.offsets;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.ReadChecks;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Decides where a group starts in a queue in which it has no offset. A group is new to a topic only
 * if it has no offset in any of the topic's queues, and only a new group may start at the end. Any
 * other group starts at the queue's oldest message, because the queue was added or not yet read.
 * Thread-safe; blocks.
 */
public final class StartOffsets {

  /** The time in which the members of a new group choose its start, one queue after another. */
  private static final long CHOICE_TIMEOUT_MS = Duration.ofMinutes(2).toMillis();

  private record GroupTopic(String group, String topic) {}

  /** The queues that had lost their first message when a new group asked for its offsets. */
  private record Choice(Set<QueueId> queues, long untilMs) {}

  private final Map<GroupTopic, Choice> choices = new ConcurrentHashMap<>();
  private final BlockStorage storage;
  private final ReadChecks checks;
  private final OffsetTable offsets;
  private final RewindGuard rewindGuard;
  private final TimeSource time;

  public StartOffsets(
      BlockStorage storage,
      ReadChecks checks,
      OffsetTable offsets,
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
   * @param fromEnd whether to skip the stored messages of queues that have lost their first message
   */
  public void start(String group, String topic, boolean fromEnd) {
    if (offsets.hasStarted(group, topic)) {
      return;
    }
    Map<QueueId, Long> first = new HashMap<>();
    for (QueueId queue : checks.topics().readQueues(topic)) {
      QueueBounds bounds = storage.log().bounds(queue);
      boolean skips = fromEnd && !storage.hasFirstMessageLocally(queue);
      first.put(queue, skips ? rewindGuard.startOffset(queue, bounds.max()) : bounds.min());
    }
    offsets.initialize(group, topic, first);
  }

  /**
   * Returns the start of a pulling group that has no offset in the queue, or empty if the group is
   * new and its client chooses, for example by time.
   */
  OptionalLong ofPull(String group, QueueId queue) {
    if (storage.hasFirstMessageLocally(queue)) {
      return OptionalLong.of(0);
    }
    long nowMs = time.steadyMs();
    choices.values().removeIf(choice -> choice.untilMs() <= nowMs);
    GroupTopic key = new GroupTopic(group, queue.topic());
    Choice choice = choices.get(key);
    if (choice != null && choice.queues().contains(queue)) {
      return OptionalLong.empty();
    }
    if (offsets.hasStarted(group, queue.topic())) {
      return OptionalLong.of(storage.log().bounds(queue).min());
    }
    if (checks.groups().contains(group)) {
      choices.put(key, new Choice(trimmedQueues(queue.topic()), nowMs + CHOICE_TIMEOUT_MS));
    }
    return OptionalLong.empty();
  }

  private Set<QueueId> trimmedQueues(String topic) {
    Set<QueueId> queues = new HashSet<>(checks.topics().readQueues(topic));
    queues.removeIf(storage::hasFirstMessageLocally);
    return queues;
  }
}

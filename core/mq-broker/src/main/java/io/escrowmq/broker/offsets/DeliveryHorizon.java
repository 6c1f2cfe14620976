package io.escrowmq.broker.offsets;

import io.escrowmq.broker.runtime.MessageLookups;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.letters.AttemptHistory;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueListing;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteReceipt;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.function.ToLongBiFunction;
import java.util.stream.Collectors;

/**
 * Finds the oldest message that a consumer group can still receive, so that applications know which
 * deduplication records they can delete. The result comes from the stored messages, including the
 * archive, instead of the retention settings. The batches that outbox relays keep count too. Failed
 * messages of other groups do not, because they cannot return to their topic once it has lost the
 * original. Thread-safe; blocks.
 */
public final class DeliveryHorizon {

  /** The origin time of messages that cannot be read. */
  static final long UNKNOWN_MS = 0;

  private final Storage storage;
  private final TopicManager topicManager;
  private final GroupCursors offsets;
  private final TimeSource time;
  private final LongSupplier keepSentMs;
  private final LongSupplier oldestOpenSagaMs;
  private final ToLongBiFunction<String, Long> withMovedLettersMs;
  private final HeldRetrySummary heldRetries;
  private final Map<QueueId, FailedMessageSummary> summaries = new HashMap<>();

  public DeliveryHorizon(
      Storage storage,
      TopicManager topicManager,
      GroupCursors offsets,
      TimeSource time,
      LongSupplier keepSentMs,
      LongSupplier oldestOpenSagaMs,
      ToLongBiFunction<String, Long> withMovedLettersMs) {

    this.storage = storage;
    this.topicManager = topicManager;
    this.offsets = offsets;
    this.time = time;
    this.keepSentMs = keepSentMs;
    this.oldestOpenSagaMs = oldestOpenSagaMs;
    this.withMovedLettersMs = withMovedLettersMs;
    this.heldRetries = new HeldRetrySummary(storage, time);
  }

  /** Receives every message that the broker holds, with the stage of its write. Does not block. */
  public void onHeld(Message message, CompletionStage<WriteReceipt> write) {
    heldRetries.onHeld(message, write);
  }

  /** See {@link io.escrowmq.spi.protocol.OffsetServices#oldestDeliverableAge}. */
  synchronized Duration oldestAge(String group, Set<String> subscribed) {
    Set<String> topics = new HashSet<>(subscribed);
    Set<String> groups = new HashSet<>(Set.of(group));
    addTopicsOf(group, topics);
    // The group of a step has the name of its topic, and any open saga may send it another command.
    boolean allSteps = subscribed.contains(SagaDesk.TOPIC);
    if (allSteps) {
      offsets.all().keySet().stream()
          .filter(it -> topicManager.find(it) != null)
          .forEach(step -> {
            groups.add(step);
            topics.add(step);
            addTopicsOf(step, topics);
          });
    }
    topics.removeIf(topic -> topicManager.find(topic) == null);
    long sagaMs =
        allSteps || subscribed.contains(group) ? oldestOpenSagaMs.getAsLong() : Long.MAX_VALUE;
    long oldestMs = Math.min(sagaMs, oldestMs(topics));
    long repeatableMs = keepSentMs.getAsLong();
    if (repeatableMs > 0) {
      // A message that waits for the group may repeat one that was stored that much earlier.
      repeatableMs += time.nowMs() - oldestUnfinishedMs(groups);
    }
    return Duration.ofMillis(Math.max(repeatableMs, time.nowMs() - oldestMs));
  }

  private long oldestUnfinishedMs(Set<String> groups) {
    return groups.stream()
        .flatMap(group -> offsets.all(group).entrySet().stream())
        .filter(it -> !MessageOrigin.isRetryOrDeadLetter(it.getKey().topic()))
        .mapToLong(it -> MessageLookups.storeMsFrom(storage, it.getKey(), it.getValue()))
        .reduce(time.nowMs(), Math::min);
  }

  private void addTopicsOf(String group, Set<String> topics) {
    offsets.all(group).keySet().forEach(queue -> topics.add(queue.topic()));
    topics.add(TopicNames.retryOf(group));
    topics.add(TopicNames.deadLetterOf(group));
  }

  private long oldestMs(Set<String> topics) {
    // A due retry moves from the escrow into its queue, so the escrow is read first.
    long heldMs = heldRetries.oldestOriginMs(topics);
    Set<QueueId> queues = storedQueues(topics);
    long storedMs = oldestFailedMs(queues);
    for (String topic : topics) {
      storedMs = Math.min(storedMs, oldestInTopicMs(topic, queues));
    }
    // Most retries are younger than their topic's first message, and need no exact bound.
    return heldMs < storedMs && heldRetries.rescanIfDue()
        ? oldestMs(topics)
        : Math.min(heldMs, storedMs);
  }

  private long oldestFailedMs(Set<QueueId> queues) {
    summaries.keySet().removeIf(it -> topicManager.find(it.topic()) == null);
    return queues.stream()
        .filter(queue -> MessageOrigin.isRetryOrDeadLetter(queue.topic()))
        .map(queue ->
            summaries.computeIfAbsent(queue, _ -> new FailedMessageSummary(storage.log(), queue)))
        .mapToLong(FailedMessageSummary::oldestOriginMs)
        .reduce(Long.MAX_VALUE, Math::min);
  }

  private long oldestInTopicMs(String topic, Set<QueueId> queues) {
    long storedMs =
        queues.stream()
            .filter(queue -> queue.topic().equals(topic))
            .mapToLong(this::firstStoreMs)
            .reduce(time.nowMs(), Math::min);
    return withMovedLettersMs.applyAsLong(topic, storedMs);
  }

  /**
   * Returns the queues of the topics. Includes queues that were removed from their topic, because
   * an operator can add them again.
   */
  private Set<QueueId> storedQueues(Set<String> topics) {
    return QueueListing.all(storage.log())
        .filter(queue -> topics.contains(queue.topic()))
        .collect(Collectors.toSet());
  }

  private long firstStoreMs(QueueId queue) {
    QueueBounds bounds = storage.log().bounds(queue);
    return bounds.min() == bounds.max()
        ? Long.MAX_VALUE
        : MessageLookups.firstFrom(storage.log(), queue, bounds.min(), Message::storeTimeMs)
            .orElse(UNKNOWN_MS);
  }

  /** Returns the earliest known time of a failed message, which is normally its send time. */
  public static long originMs(Message message) {
    return originMs(message, message.storeTimeMs());
  }

  static long originMs(Message message, long storedMs) {
    long earliestMs =
        AttemptHistory.of(message.propertiesText()).stream()
            .mapToLong(AttemptHistory.Attempt::atMs)
            .reduce(Math.min(message.bornTimeMs(), storedMs), Math::min);
    return Math.max(UNKNOWN_MS, earliestMs);
  }
}

package io.escrowmq.broker.topics;

import io.escrowmq.broker.recovery.QueueQuarantineRow;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.spi.protocol.RetentionReport;
import io.escrowmq.spi.protocol.TopicChanges.Effect;
import io.escrowmq.spi.protocol.TopicChanges.Loss;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Computes the effect of a topic change on the stored messages, and rejects a change that would
 * split a compaction key. Holds are inspected before queues, so that a message is counted even if
 * it is released meanwhile. Thread-safe; blocks.
 */
final class TopicChangePlanner {

  private static final String CONVERSION_NOTE =
      "Each queue is compacted by itself. If producers have chosen the queues of stored keys,"
          + " several queues can keep a value that no later message or tombstone removes;"
          + " copy such a topic into a new compacted topic instead.";

  private final Storage storage;
  private final StoredQueues storedQueues;
  private final QueueSelector selector;
  private final Function<String, Collection<Map<QueueId, Long>>> readers;
  private final Function<Set<QueueId>, Map<QueueId, Long>> readByDevices;
  private final RetentionReport retention;
  private final TopicChangeService.MessageCounter counter;

  TopicChangePlanner(
      Storage storage,
      StoredQueues storedQueues,
      QueueSelector selector,
      Function<String, Collection<Map<QueueId, Long>>> readers,
      Function<Set<QueueId>, Map<QueueId, Long>> readByDevices,
      RetentionReport retention,
      TopicChangeService.MessageCounter counter) {
    this.counter = counter;
    this.storage = storage;
    this.storedQueues = storedQueues;
    this.selector = selector;
    this.readers = readers;
    this.readByDevices = readByDevices;
    this.retention = retention;
  }

  /** Whether the change turns compaction on or changes its key. */
  static boolean changesCompactionKey(TopicConfig before, TopicConfig after) {
    return TopicAttributes.isCompacted(after)
        && !TopicAttributes.compactionKey(after).equals(TopicAttributes.compactionKey(before));
  }

  /**
   * Returns the effect of a change, without that of a changed retention.
   *
   * @param awaitVisibility waits for the writes in flight; does nothing in a preview
   */
  Effect update(TopicConfig before, TopicConfig requested, Runnable awaitVisibility) {
    TopicConfig after = ReadableQueues.afterChange(storage, before, requested, awaitVisibility);
    Optional<String> note = Optional.empty();
    if (changesCompactionKey(before, after)) {
      requireKeysInPlace(before, after, awaitVisibility);
      note = Optional.of(CONVERSION_NOTE).filter(_ -> hasUsedSeveralQueues(before));
    }
    Optional<String> notes =
        Stream.concat(ReadableQueues.note(requested.readQueues(), after).stream(), note.stream())
            .reduce((a, b) -> a + " " + b);
    return new Effect(false, after, Loss.NONE, notes, Optional.empty());
  }

  /** A removed queue counts too, because it may have the newest value of a key. */
  private boolean hasUsedSeveralQueues(TopicConfig topic) {
    return topic.readQueues() > 1
        || storedQueues.of(topic.name()).stream().anyMatch(it -> it.queue() > 0);
  }

  /** Adds the messages that a changed retention or compaction deletes. */
  Effect withRetention(TopicConfig before, Effect effect) {
    return CleanupPolicy.of(before).equals(CleanupPolicy.of(effect.topic()))
        ? effect
        : retention
            .preview(effect.topic())
            .map(it ->
                new Effect(
                    false,
                    effect.topic(),
                    effect.loss().plus(it.messages(), it.unread()),
                    effect.note(),
                    Optional.of(it)))
            .orElse(effect);
  }

  Effect deletion(TopicConfig topic, Runnable awaitVisibility) {
    Loss held = TopicHolds.count(storage.escrow(), topic.name());
    awaitVisibility.run();
    return new Effect(
        false,
        topic,
        sum(held, visibleByQueue(topic).stream()),
        Optional.empty(),
        Optional.empty());
  }

  /**
   * Rejects compaction if a key's later messages would go to another queue than its stored
   * messages.
   */
  private void requireKeysInPlace(TopicConfig before, TopicConfig after, Runnable awaitVisibility) {
    if (CompactionKeys.changesQueues(before, after)
        && deletion(before, awaitVisibility).loss().messages() > 0) {
      throw CompactionKeys.queuesAreFixed(before);
    }
    if (after.readQueues() > 1
        && TopicHolds.scan(storage.escrow(), after.name(), awaitVisibility)
            .anyMatch(hold -> isMisplaced(hold, after))) {
      throw BrokerExceptions.illegalOperation(
          "topic "
              + after.name()
              + " cannot become compacted: a delayed message or a message of an open transaction is not in its key's queue, so no later value would replace it",
          "Copy the topic into a new compacted topic, or first cancel the delayed messages and end the transactions.");
    }
  }

  private boolean isMisplaced(HoldEntry hold, TopicConfig topic) {
    int queue = hold.queue().queue();
    return storage
        .escrow()
        .get(hold.id())
        .filter(held ->
            selector
                    .select(topic, held.message().propertiesText(), QueueSelector.ANY_QUEUE)
                    .orElse(queue)
                != queue)
        .isPresent();
  }

  private List<Loss> visibleByQueue(TopicConfig topic) {
    Collection<Map<QueueId, Long>> groups = readers.apply(topic.name());
    List<QueueId> queues =
        IntStream.range(0, topic.readQueues())
            .mapToObj(it -> new QueueId(topic.name(), it))
            .toList();
    Map<QueueId, Long> devices = readByDevices.apply(Set.copyOf(queues));
    Map<QueueId, Long> held = QueueQuarantineRow.neededOffsets(storage.tables());
    return queues.stream()
        .map(it ->
            visible(
                it,
                Math.min(
                    UnreadOffsets.first(it, groups, devices),
                    held.getOrDefault(it, Long.MAX_VALUE))))
        .toList();
  }

  private Loss visible(QueueId queue, long read) {
    QueueBounds bounds = storage.log().bounds(queue);
    return Loss.NONE.plus(
        counter.countFrom(queue, bounds, 0),
        counter.countFrom(queue, bounds, Math.min(read, bounds.max())));
  }

  private static Loss sum(Loss held, Stream<Loss> visible) {
    return visible.reduce(held, (sum, it) -> sum.plus(it.messages(), it.unread()));
  }
}

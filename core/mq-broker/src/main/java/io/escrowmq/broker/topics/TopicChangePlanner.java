package io.escrowmq.broker.topics;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.RetentionReport;
import io.escrowmq.spi.protocol.TopicChanges.Effect;
import io.escrowmq.spi.protocol.TopicChanges.Loss;
import io.escrowmq.spi.protocol.TopicChanges.RemovedQueues;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Computes the effect of a topic change on the stored messages, and rejects a change that would
 * strand a held message. Holds are inspected before queues, so that a message is counted even if it
 * is released meanwhile. Thread-safe; blocks.
 */
final class TopicChangePlanner {

  private static final String CONVERSION_NOTE =
      "Each queue is compacted by itself. If producers have spread a key over several queues,"
          + " each keeps a value that no later message or tombstone removes;"
          + " copy such a topic into a new compacted topic instead.";

  private final Storage storage;
  private final StoredQueues storedQueues;
  private final QueueSelector selector;
  private final Function<String, Collection<Map<QueueId, Long>>> readers;
  private final RetentionReport retention;
  private final TopicChangeService.MessageCounter counter;

  TopicChangePlanner(
      Storage storage,
      StoredQueues storedQueues,
      QueueSelector selector,
      Function<String, Collection<Map<QueueId, Long>>> readers,
      RetentionReport retention,
      TopicChangeService.MessageCounter counter) {
    this.counter = counter;
    this.storage = storage;
    this.storedQueues = storedQueues;
    this.selector = selector;
    this.readers = readers;
    this.retention = retention;
  }

  /** Whether the change turns compaction on or changes its key. */
  static boolean changesCompactionKey(TopicConfig before, TopicConfig after) {
    return TopicAttributes.isCompacted(after)
        && !TopicAttributes.compactionKey(after).equals(TopicAttributes.compactionKey(before));
  }

  static boolean removesQueues(TopicConfig before, TopicConfig after) {
    return after.readQueues() < before.readQueues() || queues(after) < queues(before);
  }

  /** Returns the effect of a change, without that of a changed retention. */
  Effect update(TopicConfig before, TopicConfig after, RemovedQueues removed) {
    Optional<String> note = Optional.empty();
    if (changesCompactionKey(before, after)) {
      requireKeysInPlace(before, after);
      note = Optional.of(CONVERSION_NOTE).filter(_ -> hasUsedSeveralQueues(before));
    }
    return removesQueues(before, after)
        ? removeQueues(before, after, removed)
        : new Effect(false, after, Loss.NONE, note, Optional.empty());
  }

  /** A removed queue counts too, because it may have the newest value of a key. */
  private boolean hasUsedSeveralQueues(TopicConfig topic) {
    return topic.readQueues() > 1
        || storedQueues.of(topic.name()).stream().anyMatch(it -> it.queue() > 0);
  }

  private Effect removeQueues(TopicConfig before, TopicConfig after, RemovedQueues removed) {
    int requested = after.readQueues();
    int needed =
        TopicHolds.scan(storage.escrow(), before.name())
            .mapToInt(hold -> hold.queue().queue() + 1)
            .reduce(requested, Math::max);
    if (needed > requested && removed == RemovedQueues.HIDE) {
      throw new BrokerException(
          ErrorCode.ILLEGAL_OPERATION,
          "topic %s needs %s read queues: queue %s has delayed messages or messages of open transactions"
              .formatted(before.name(), needed, needed - 1),
          "Reduce only the write queues, and the read queues after those messages have been consumed.");
    }
    List<Loss> visible = visibleByQueue(before);
    for (int queue = needed; queue < visible.size(); queue++) {
      needed = visible.get(queue).unread() > 0 ? queue + 1 : needed;
    }
    boolean drain = removed == RemovedQueues.DRAIN;
    String note =
        "queues %s to %s have unread messages".formatted(requested, needed - 1)
            + (drain
                ? " or held messages: they accept no new messages and stay readable. Repeat the request when they have been read."
                : "; raising the read queues to "
                    + needed
                    + " makes those messages readable again.");
    TopicConfig result = drain ? withReadQueues(after, needed) : after;
    return new Effect(
        false,
        result,
        sum(Loss.NONE, visible.stream().skip(result.readQueues())),
        needed > requested ? Optional.of(note) : Optional.empty(),
        Optional.empty());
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

  Effect deletion(TopicConfig topic) {
    Loss held = TopicHolds.count(storage.escrow(), topic.name());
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
  private void requireKeysInPlace(TopicConfig before, TopicConfig after) {
    if (CompactionKeys.changesQueues(before, after) && deletion(before).loss().messages() > 0) {
      throw CompactionKeys.queuesAreFixed(before);
    }
    if (queues(after) > 1
        && TopicHolds.scan(storage.escrow(), after.name())
            .anyMatch(hold -> isMisplaced(hold, after))) {
      throw new BrokerException(
          ErrorCode.ILLEGAL_OPERATION,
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
    return IntStream.range(0, queues(topic))
        .mapToObj(number -> visible(new QueueId(topic.name(), number), groups))
        .toList();
  }

  private Loss visible(QueueId queue, Collection<Map<QueueId, Long>> groups) {
    QueueBounds bounds = storage.log().bounds(queue);
    long read = groups.stream().mapToLong(it -> it.getOrDefault(queue, 0L)).min().orElse(0);
    return Loss.NONE.plus(
        counter.countFrom(queue, bounds, 0),
        counter.countFrom(queue, bounds, Math.min(read, bounds.max())));
  }

  private static Loss sum(Loss held, Stream<Loss> visible) {
    return visible.reduce(held, (sum, it) -> sum.plus(it.messages(), it.unread()));
  }

  private static int queues(TopicConfig topic) {
    return Math.max(topic.readQueues(), topic.writeQueues());
  }

  private static TopicConfig withReadQueues(TopicConfig topic, int readQueues) {
    return new TopicConfig(
        topic.name(),
        readQueues,
        topic.writeQueues(),
        topic.permission(),
        topic.systemFlag(),
        topic.ordered(),
        topic.attributes());
  }
}

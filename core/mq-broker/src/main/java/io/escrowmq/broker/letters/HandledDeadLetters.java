package io.escrowmq.broker.letters;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Letter;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Keeps in memory which dead letters were resent or removed, as two bits each, so that counts and
 * lists scan no rows. A queue's rows are read at its first use. Thread-safe; blocks.
 */
final class HandledDeadLetters {

  /**
   * A queue is read again after this many of its dead letters have expired, which frees their bits.
   */
  private static final long MAX_EXPIRED_BITS = 1 << 20;

  private final Storage storage;
  private final Map<QueueId, Marks> byQueue = new HashMap<>();

  /** Set when a failed change may have written rows. */
  private final AtomicBoolean stale = new AtomicBoolean();

  /**
   * The bits of one queue, from {@code firstOffset} on. Every removed dead letter is also handled.
   */
  private record Marks(long firstOffset, BitSet handled, BitSet removed) {

    int indexOf(long offset) {
      return Math.clamp(offset - firstOffset, 0, Integer.MAX_VALUE);
    }

    void add(String table, long offset) {
      if (offset >= firstOffset) {
        handled.set(indexOf(offset));
        if (table.equals(RemovedDeadLetters.TABLE)) {
          removed.set(indexOf(offset));
        }
      }
    }
  }

  HandledDeadLetters(Storage storage) {
    this.storage = storage;
  }

  /** Returns the number of resent or removed dead letters in a range. */
  synchronized long count(QueueId queue, QueueBounds range) {
    Marks marks = marksOf(queue);
    return marks
        .handled()
        .get(marks.indexOf(range.min()), marks.indexOf(range.max()))
        .cardinality();
  }

  /** Returns the first offsets of a range whose dead letters were neither resent nor removed. */
  synchronized List<Long> firstUnhandled(QueueId queue, QueueBounds range, int limit) {
    Marks marks = marksOf(queue);
    BitSet handled = marks.handled();
    return IntStream.iterate(
            handled.nextClearBit(marks.indexOf(range.min())),
            index -> index < marks.indexOf(range.max()),
            index -> handled.nextClearBit(index + 1))
        .limit(limit)
        .mapToObj(index -> marks.firstOffset() + index)
        .toList();
  }

  /** Returns the offsets of the removed dead letters that are still stored, in ascending order. */
  synchronized List<Long> removed(QueueId queue) {
    Marks marks = marksOf(queue);
    long min = storage.log().bounds(queue).min();
    return marks.removed().stream()
        .mapToObj(index -> marks.firstOffset() + index)
        .filter(offset -> offset >= min)
        .toList();
  }

  /** Runs a change of a group's dead letters, and then reads their rows again. */
  <T> T track(String group, List<Letter> letters, Supplier<T> change) {
    String topic = TopicNames.deadLetterOf(group);
    try {
      T result = change.get();
      letters.stream()
          .collect(
              Collectors.groupingBy(
                  Letter::queue, Collectors.mapping(Letter::offset, Collectors.toList())))
          .forEach((number, offsets) -> refresh(new QueueId(topic, number), offsets));
      return result;
    } catch (RuntimeException e) {
      stale.set(true);
      StoreWrites.ifAppliedLate(e, () -> stale.set(true));
      throw e;
    }
  }

  private synchronized void refresh(QueueId queue, List<Long> offsets) {
    Marks marks = byQueue.get(queue);
    if (marks != null) {
      long end = storage.log().bounds(queue).max();
      for (String table : List.of(ResendRows.TABLE, RemovedDeadLetters.TABLE)) {
        ResendRows.find(storage.tables(), table, queue, offsets).keySet().stream()
            .filter(offset -> offset < end)
            .forEach(offset -> marks.add(table, offset));
      }
    }
  }

  private Marks marksOf(QueueId queue) {
    if (stale.getAndSet(false)) {
      byQueue.clear();
    }
    QueueBounds bounds = storage.log().bounds(queue);
    Marks known = byQueue.get(queue);
    if (known != null && bounds.min() - known.firstOffset() <= MAX_EXPIRED_BITS) {
      return known;
    }
    Marks marks = new Marks(bounds.min(), new BitSet(), new BitSet());
    for (String table : List.of(ResendRows.TABLE, RemovedDeadLetters.TABLE)) {
      ResendRows.offsets(storage.tables(), table, queue, bounds)
          .forEach(offset -> marks.add(table, offset));
    }
    byQueue.put(queue, marks);
    return marks;
  }
}

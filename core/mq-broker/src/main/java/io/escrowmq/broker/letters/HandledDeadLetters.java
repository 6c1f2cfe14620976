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
import java.util.NavigableSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Keeps in memory which dead letters were resent or removed, as two bits each, so that counts and
 * lists scan no rows. A queue's rows are read at its first use. An open dead letter counts as
 * removed once its message has a later one. Thread-safe; blocks.
 */
final class HandledDeadLetters {

  /**
   * A queue is read again after this many of its dead letters have expired, which frees their bits.
   */
  private static final long MAX_EXPIRED_BITS = 1 << 20;

  /** Bounds the work of one count. Later counts read the rest. */
  private static final int MAX_READ_PER_COUNT = 2_048;

  private final Storage storage;
  private final Map<QueueId, DeadLetterFingerprints> fingerprints = new HashMap<>();
  private final Map<QueueId, Marks> byQueue = new HashMap<>();

  /** Set when a failed change may have written rows. */
  private final AtomicBoolean stale = new AtomicBoolean();

  /**
   * The bits of one queue, from {@code firstOffset} on. Every removed dead letter is also handled.
   * A removal is unwritten until the next change of the queue.
   */
  private record Marks(long firstOffset, BitSet handled, BitSet removed, BitSet unwritten) {

    int indexOf(long offset) {
      return Math.clamp(offset - firstOffset, 0, Integer.MAX_VALUE);
    }

    void add(String table, long offset) {
      if (offset >= firstOffset) {
        handled.set(indexOf(offset));
        unwritten.clear(indexOf(offset));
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
      offsets.stream()
          .filter(offset -> offset >= marks.firstOffset() && offset < end)
          .map(marks::indexOf)
          .filter(index -> !marks.removed().get(index))
          .forEach(index -> marks.handled().clear(index));
      for (String table : List.of(ResendRows.TABLE, RemovedDeadLetters.TABLE)) {
        ResendRows.find(storage.tables(), table, queue, offsets).keySet().stream()
            .filter(offset -> offset < end)
            .forEach(offset -> marks.add(table, offset));
      }
    }
  }

  /** Returns those of the offsets whose messages have a later dead letter. */
  synchronized Set<Long> replaced(QueueId queue, NavigableSet<Long> offsets) {
    return offsets.isEmpty()
        ? Set.of()
        : offsets.stream()
            .filter(fingerprintsOf(queue, offsets.first(), Integer.MAX_VALUE)::isReplaced)
            .collect(Collectors.toSet());
  }

  /** Returns the newest dead letter of the same message. */
  synchronized Letter newestOf(String group, Letter letter) {
    QueueId queue = new QueueId(TopicNames.deadLetterOf(group), letter.queue());
    return new Letter(
        letter.queue(),
        fingerprintsOf(queue, letter.offset(), Integer.MAX_VALUE).newestOf(letter.offset()));
  }

  /** Stores the removal of the replaced open dead letters, so that retention sees it. */
  synchronized void writeRemovals(QueueId queue) {
    Marks marks = marksOf(queue);
    StoreWrites.inChunks(
        storage,
        marks.unwritten().stream()
            .mapToObj(
                index -> RemovedDeadLetters.put(ResendRows.key(queue, marks.firstOffset() + index)))
            .toList());
    marks.unwritten().clear();
  }

  /** Reads the archive only if {@code fromOffset} is in the archive. */
  private DeadLetterFingerprints fingerprintsOf(QueueId queue, long fromOffset, int maxRead) {
    QueueBounds bounds = storage.log().bounds(queue);
    long from =
        Math.max(bounds.min(), Math.min(fromOffset, storage.archive().localStartOffset(queue)));
    DeadLetterFingerprints known = fingerprints.get(queue);
    if (known == null
        || from < known.firstOffset()
        || from > known.endOffset()
        || bounds.min() - known.firstOffset() > MAX_EXPIRED_BITS) {
      known = new DeadLetterFingerprints(storage.log(), queue, from);
    }
    known.readUntil(Math.min(bounds.max(), known.endOffset() + maxRead));
    if (bounds.size() > 0) {
      fingerprints.put(queue, known);
    } else {
      fingerprints.remove(queue);
    }
    return known;
  }

  private Marks marksOf(QueueId queue) {
    Marks marks = storedMarksOf(queue);
    DeadLetterFingerprints known = fingerprintsOf(queue, Long.MAX_VALUE, MAX_READ_PER_COUNT);
    known
        .replaced()
        .filter(
            offset -> offset >= marks.firstOffset() && !marks.handled().get(marks.indexOf(offset)))
        // With an earlier release, an operator may have purged the later one as a duplicate.
        .filter(offset ->
            marks.removed().length() <= marks.indexOf(offset)
                || !marks.removed().get(marks.indexOf(known.newestOf(offset))))
        .forEach(offset -> {
          marks.add(RemovedDeadLetters.TABLE, offset);
          marks.unwritten().set(marks.indexOf(offset));
        });
    return marks;
  }

  private Marks storedMarksOf(QueueId queue) {
    if (stale.getAndSet(false)) {
      byQueue.clear();
    }
    QueueBounds bounds = storage.log().bounds(queue);
    Marks known = byQueue.get(queue);
    if (known != null && bounds.min() - known.firstOffset() <= MAX_EXPIRED_BITS) {
      return known;
    }
    Marks marks = new Marks(bounds.min(), new BitSet(), new BitSet(), new BitSet());
    for (String table : List.of(ResendRows.TABLE, RemovedDeadLetters.TABLE)) {
      ResendRows.offsets(storage.tables(), table, queue, bounds)
          .forEach(offset -> marks.add(table, offset));
    }
    byQueue.put(queue, marks);
    return marks;
  }
}

package io.escrowmq.broker.letters;

import io.escrowmq.broker.messages.MessageStateMachine.LetterState;
import io.escrowmq.spi.storage.QueueBounds;
import java.util.BitSet;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The closed letters of one queue from {@code firstOffset} on, so that counts and lists scan no
 * rows. A part of {@link FailedMessages}, under its monitor. No I/O.
 *
 * @param removed every removed letter is also closed
 * @param unwritten the replaced letters whose removal waits for the next change of the queue
 */
record ClosedLetterBits(long firstOffset, BitSet closed, BitSet removed, BitSet unwritten) {

  void set(long offset, LetterState letter) {
    int index = indexOf(offset);
    if (offset >= firstOffset && !(letter.isOpen() && removed.get(index))) {
      closed.set(index, !letter.isOpen());
      removed.set(index, letter.removed() || removed.get(index));
      unwritten.clear(index);
    }
  }

  /** An open letter counts as removed once its message has a later one. */
  void removeReplaced(DeadLetterFingerprints known) {
    known
        .replaced()
        .filter(at -> at >= firstOffset && !closed.get(indexOf(at)))
        // With an earlier release, an operator may have purged the later one as a duplicate.
        .filter(at -> removed.length() <= indexOf(at) || !isRemoved(known.newestOf(at)))
        .forEach(at -> Stream.of(closed, removed, unwritten).forEach(it -> it.set(indexOf(at))));
  }

  boolean isRemoved(long offset) {
    return offset >= firstOffset && removed.get(indexOf(offset));
  }

  LongPredicate closedOrBelow(long min) {
    BitSet snapshot = (BitSet) closed.clone();
    return offset -> offset < min || snapshot.get(indexOf(offset));
  }

  long countClosed(QueueBounds range) {
    return closed.get(indexOf(range.min()), indexOf(range.max())).cardinality();
  }

  List<Long> firstOpen(QueueBounds range, int limit) {
    return IntStream.iterate(
            closed.nextClearBit(indexOf(range.min())),
            index -> index < indexOf(range.max()),
            index -> closed.nextClearBit(index + 1))
        .limit(limit)
        .mapToObj(index -> firstOffset + index)
        .toList();
  }

  Stream<Long> offsetsOf(BitSet bits) {
    return bits.stream().mapToObj(index -> firstOffset + index);
  }

  private int indexOf(long offset) {
    return Math.clamp(offset - firstOffset, 0, Integer.MAX_VALUE);
  }
}

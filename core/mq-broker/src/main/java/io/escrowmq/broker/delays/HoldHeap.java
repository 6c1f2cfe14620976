package io.escrowmq.broker.delays;

import io.escrowmq.broker.writes.ScheduledHold;
import io.escrowmq.spi.storage.HoldId;
import java.util.ArrayList;
import java.util.List;

/**
 * A binary min-heap of holds, packed into blocks of longs. A hold takes 32 bytes, a third of its
 * size in a {@code TreeSet}. Not thread-safe.
 */
final class HoldHeap {

  private static final int FIELDS = 4;
  private static final int BLOCK_HOLDS = 64;

  private final List<long[]> blocks = new ArrayList<>();
  private int size;

  int size() {
    return size;
  }

  /** Returns the earliest hold. The heap must not be empty. */
  ScheduledHold first() {
    return get(0);
  }

  void add(ScheduledHold hold) {
    if (size == blocks.size() * BLOCK_HOLDS) {
      blocks.add(new long[BLOCK_HOLDS * FIELDS]);
    }
    int index = size++;
    while (index > 0 && hold.compareTo(get((index - 1) / 2)) < 0) {
      set(index, get((index - 1) / 2));
      index = (index - 1) / 2;
    }
    set(index, hold);
  }

  /** Removes the earliest hold, together with its duplicates. */
  ScheduledHold removeFirst() {
    ScheduledHold first = first();
    do {
      removeRoot();
    } while (size > 0 && first().equals(first));
    return first;
  }

  private void removeRoot() {
    ScheduledHold last = get(--size);
    int index = 0;
    for (int child = 1; child < size; child = 2 * index + 1) {
      int earlier =
          child + 1 < size && get(child + 1).compareTo(get(child)) < 0 ? child + 1 : child;
      ScheduledHold hold = get(earlier);
      if (last.compareTo(hold) <= 0) {
        break;
      }
      set(index, hold);
      index = earlier;
    }
    set(index, last);
    if (size % BLOCK_HOLDS == 0) {
      blocks.removeLast();
    }
  }

  private ScheduledHold get(int index) {
    long[] block = blocks.get(index / BLOCK_HOLDS);
    int at = index % BLOCK_HOLDS * FIELDS;
    return new ScheduledHold(block[at], block[at + 1], new HoldId(block[at + 2], block[at + 3]));
  }

  private void set(int index, ScheduledHold hold) {
    long[] block = blocks.get(index / BLOCK_HOLDS);
    int at = index % BLOCK_HOLDS * FIELDS;
    block[at] = hold.atMs();
    block[at + 1] = hold.sequence();
    block[at + 2] = hold.id().high();
    block[at + 3] = hold.id().low();
  }
}

package io.escrowmq.broker.offsets;

import java.util.Arrays;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The ascending offsets of one key's waiting messages, each with the row that stores it. Uses
 * arrays, because a queue can have millions. Not thread-safe.
 */
final class WaitingOffsets {

  /** A stored list of offsets, which is never rewritten, and is deleted when none of them waits. */
  static final class Row {
    final long id;
    int waiting;

    Row(long id) {
      this.id = id;
    }
  }

  private long[] offsets = new long[0];
  private @Nullable Row[] rows = new Row[0];
  private int head;
  private int end;

  int size() {
    return end - head;
  }

  /** Returns the offset at an index, or {@link Long#MAX_VALUE} beyond the last one. */
  long get(int index) {
    return index < size() ? offsets[head + index] : Long.MAX_VALUE;
  }

  boolean contains(long offset) {
    return indexOf(offset) >= 0;
  }

  LongStream stream() {
    return Arrays.stream(offsets, head, end);
  }

  /** Adds an offset that the list lacks. */
  void add(long offset, Row row) {
    int before = -indexOf(offset) - 1 - head;
    if (head > 0 && before <= size() / 2) {
      move(head, head - 1, before);
      head--;
    } else {
      if (end == offsets.length) {
        resize();
      }
      move(head + before, head + before + 1, size() - before);
      end++;
    }
    offsets[head + before] = offset;
    rows[head + before] = row;
  }

  /** Returns the row of the removed offset, or null if the list lacks the offset. */
  @Nullable Row remove(long offset) {
    int index = indexOf(offset);
    if (index < 0) {
      return null;
    }
    Row row = rows[index];
    move(head, head + 1, index - head);
    rows[head++] = null;
    if (size() < offsets.length / 4) {
      resize();
    }
    return row;
  }

  private int indexOf(long offset) {
    return Arrays.binarySearch(offsets, head, end, offset);
  }

  private void move(int from, int to, int count) {
    System.arraycopy(offsets, from, offsets, to, count);
    System.arraycopy(rows, from, rows, to, count);
  }

  private void resize() {
    int capacity = size() + size() / 2 + 2;
    offsets = Arrays.copyOfRange(offsets, head, head + capacity);
    rows = Arrays.copyOfRange(rows, head, head + capacity);
    end -= head;
    head = 0;
  }
}

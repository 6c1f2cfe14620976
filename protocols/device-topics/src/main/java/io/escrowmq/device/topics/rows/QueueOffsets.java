package io.escrowmq.device.topics.rows;

import java.util.Arrays;

/** One offset for each queue of a topic; 0 for a queue that was never set. Not thread-safe. */
public final class QueueOffsets {
  private long[] offsets;

  public QueueOffsets(long... offsets) {
    this.offsets = offsets.clone();
  }

  public QueueOffsets copy() {
    return new QueueOffsets(offsets);
  }

  public int queues() {
    return offsets.length;
  }

  public long get(int queue) {
    return queue < offsets.length ? offsets[queue] : 0;
  }

  public void set(int queue, long offset) {
    if (queue >= offsets.length) {
      offsets = Arrays.copyOf(offsets, queue + 1);
    }
    offsets[queue] = offset;
  }

  /**
   * Returns the number of messages below these offsets, which is the position in the merged order
   * of the queues.
   */
  public long sum() {
    long sum = 0;
    for (long offset : offsets) {
      sum += offset;
    }
    return sum;
  }

  /** Returns whether, for every queue, this offset is at least the offset in {@code other}. */
  public boolean hasReached(QueueOffsets other) {
    for (int queue = 0; queue < other.offsets.length; queue++) {
      if (get(queue) < other.offsets[queue]) {
        return false;
      }
    }
    return true;
  }

  /** Raises each queue's offset to the offset in {@code other}, if that is higher. */
  public void advanceTo(QueueOffsets other) {
    for (int queue = other.offsets.length - 1; queue >= 0; queue--) {
      set(queue, Math.max(get(queue), other.offsets[queue]));
    }
  }
}

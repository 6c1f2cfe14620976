package io.escrowmq.light.internal;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicIntegerArray;

/**
 * Tracks a member's position in a queue whose messages may finish in any order. After closing, no
 * further message starts. Thread-safe.
 */
public final class QueueOffsetTracker {

  /** The pulls that have unfinished messages, oldest first. */
  private final Queue<Fetch> fetches = new ArrayDeque<>();

  private long next = ConsumerGroupSpec.NO_OFFSET;
  private volatile boolean closed;

  /** Tracks which messages of one pull are finished. */
  public static final class Fetch {
    private final long[] offsets;
    private final AtomicIntegerArray finished;

    /** The index of the first message not known to be finished. Guarded by the tracker's lock. */
    private int firstUnfinished;

    /** Starts tracking the messages, which must be in offset order. */
    public Fetch(List<MessageView> messages) {
      this.offsets = new long[messages.size()];
      this.finished = new AtomicIntegerArray(offsets.length);
      for (int i = 0; i < offsets.length; i++) {
        offsets[i] = messages.get(i).offset();
      }
    }

    /** Records that the message with this index is finished. Takes no lock. */
    public void finish(int index) {
      finished.setRelease(index, 1);
    }

    private boolean isFinished() {
      while (firstUnfinished < offsets.length && finished.get(firstUnfinished) != 0) {
        firstUnfinished++;
      }
      return firstUnfinished == offsets.length;
    }
  }

  /**
   * Records the messages of a pull, possibly none; the next pull starts at {@code end}. Returns
   * false if the tracker is closed.
   */
  public synchronized boolean fetched(Fetch fetch, long end) {
    if (!closed) {
      if (!fetch.isFinished()) {
        fetches.add(fetch);
      }
      next = end;
    }
    return !closed;
  }

  /** Returns the offset of the next pull. */
  public synchronized long next() {
    return next;
  }

  /**
   * Returns the offset before which all messages are finished, or {@link
   * ConsumerGroupSpec#NO_OFFSET} until the start offset is known.
   */
  public synchronized long committableOffset() {
    while (!fetches.isEmpty() && fetches.element().isFinished()) {
      fetches.remove();
    }
    Fetch oldest = fetches.peek();
    return oldest == null ? next : oldest.offsets[oldest.firstUnfinished];
  }

  /**
   * Returns the distance from the committable offset to the next pull offset, which bounds the
   * redeliveries after a crash.
   */
  public synchronized long span() {
    return next - committableOffset();
  }

  /** Closes the tracker. Returns false if it was already closed. */
  public synchronized boolean close() {
    boolean first = !closed;
    closed = true;
    return first;
  }

  /**
   * Closes the tracker and discards the unfinished offsets, so that the queue's next owner starts
   * at this offset.
   */
  public synchronized void moveTo(long offset) {
    closed = true;
    fetches.clear();
    next = offset;
  }

  /** Whether the tracker is closed. */
  public boolean isClosed() {
    return closed;
  }

  /** Returns an offset beyond which no message has finished out of order. */
  public synchronized long finishedUntil() {
    long until = 0;
    for (Fetch fetch : fetches) {
      for (int index = 0; index < fetch.offsets.length; index++) {
        until = fetch.finished.get(index) == 0 ? until : fetch.offsets[index] + 1;
      }
    }
    return until;
  }
}

package io.escrowmq.light.internal;

import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Tracks a member's position in a queue whose messages may finish in any order. After closing, no
 * further message starts. Thread-safe.
 */
public final class QueueOffsetTracker {

  /** The offsets that are fetched but not finished. */
  private final NavigableSet<Long> unfinished = new TreeSet<>();

  private long next = ConsumerGroupSpec.NO_OFFSET;
  private int running;
  private boolean closed;

  /**
   * Records the messages of a pull, possibly none; the next pull starts at {@code end}. Returns
   * false if the tracker is closed.
   */
  public synchronized boolean fetched(List<StoredMessage> messages, long end) {
    if (!closed) {
      messages.forEach(message -> unfinished.add(message.offset()));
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
    return unfinished.isEmpty() ? next : unfinished.first();
  }

  /**
   * Returns the distance from the committable offset to the next pull offset, which bounds the
   * redeliveries after a crash.
   */
  public synchronized long span() {
    return next - committableOffset();
  }

  /**
   * Records that a listener is about to process a message. Returns false if the tracker is closed
   * and the message must not start.
   */
  public synchronized boolean begin() {
    running += closed ? 0 : 1;
    return !closed;
  }

  /** Records that a started message is finished. */
  public synchronized void finish(long offset) {
    unfinished.remove(offset);
    running--;
  }

  /** Records that a started message is left to the queue's next owner. */
  public synchronized void abort() {
    running--;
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
    unfinished.clear();
    next = offset;
  }

  /** Whether the tracker is closed. */
  public synchronized boolean isClosed() {
    return closed;
  }

  /** Whether no listener is processing a message. */
  public synchronized boolean isIdle() {
    return running == 0;
  }
}

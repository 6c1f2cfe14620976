package io.escrowmq.light.internal;

import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Tracks a member's position in a queue whose messages may finish in any order. After closing, no further message starts. Thread-safe.
 */
public final class Progress {

  /**
   * The offsets that are fetched but not finished.
   */
  private final NavigableSet<Long> open = new TreeSet<>();

  private long next = Group.NO_OFFSET;
  private int running;
  private boolean closed;

  /**
   * Records the messages of a pull, possibly none; the next pull starts at {@code end}. Returns false if the tracker is closed.
   */
  public synchronized boolean fetched(List<StoredMessage> messages, long end) {
    if (!closed) {
      messages.forEach(message -> open.add(message.offset()));
      next = end;
    }
    return !closed;
  }

  /**
   * Returns the offset of the next pull.
   */
  public synchronized long next() {
    return next;
  }

  /**
   * Returns the offset before which all messages are finished, or {@link Group#NO_OFFSET} until the start offset is known.
   */
  public synchronized long done() {
    return open.isEmpty() ? next : open.first();
  }

  /**
   * Returns the number of messages that would be redelivered if the member crashed.
   */
  public synchronized long span() {
    return next - done();
  }

  /**
   * Records that a listener is about to process a message. Returns false if the tracker is closed and the message must not start.
   */
  public synchronized boolean begin() {
    running += closed ? 0 : 1;
    return !closed;
  }

  /**
   * Records that a started message is finished.
   */
  public synchronized void finish(long offset) {
    open.remove(offset);
    running--;
  }

  /**
   * Records that a started message is left to the queue's next owner.
   */
  public synchronized void abort() {
    running--;
  }

  /**
   * Closes the tracker. Returns false if it was already closed.
   */
  public synchronized boolean close() {
    boolean first = !closed;
    closed = true;
    return first;
  }

  /**
   * Closes the tracker and discards the unfinished offsets, so that the queue's next owner starts at this offset.
   */
  public synchronized void moveTo(long offset) {
    closed = true;
    open.clear();
    next = offset;
  }

  /**
   * Whether the tracker is closed.
   */
  public synchronized boolean isClosed() {
    return closed;
  }

  /**
   * Whether no listener is processing a message.
   */
  public synchronized boolean isQuiet() {
    return running == 0;
  }
}

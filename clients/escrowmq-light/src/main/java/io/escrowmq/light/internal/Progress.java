package io.escrowmq.light.internal;

import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * How far a member has come in a queue whose messages end in any order. Once it is closed, no
 * further message begins. Thread-safe.
 */
public final class Progress {

  /** Fetched, and not done. */
  private final NavigableSet<Long> open = new TreeSet<>();

  private long next = Group.NO_OFFSET;
  private int running;
  private boolean closed;

  /** Messages have come, or none; the next pull begins at {@code end}. False if it is closed. */
  public synchronized boolean fetched(List<StoredMessage> messages, long end) {
    if (!closed) {
      messages.forEach(message -> open.add(message.offset()));
      next = end;
    }
    return !closed;
  }

  /** Where the next pull begins. */
  public synchronized long next() {
    return next;
  }

  /**
   * All messages before this offset are done; {@link Group#NO_OFFSET} before the start is known.
   */
  public synchronized long done() {
    return open.isEmpty() ? next : open.first();
  }

  /** So many messages would come again if the member died. */
  public synchronized long span() {
    return next - done();
  }

  /** A listener is about to get a message; false if it must not. */
  public synchronized boolean begin() {
    running += closed ? 0 : 1;
    return !closed;
  }

  /** A message that has begun is done. */
  public synchronized void finish(long offset) {
    open.remove(offset);
    running--;
  }

  /** A message that has begun is left to the queue's next owner. */
  public synchronized void abort() {
    running--;
  }

  /** False if it was closed before. */
  public synchronized boolean close() {
    boolean first = !closed;
    closed = true;
    return first;
  }

  /** Closes it, and the queue's next owner begins at this offset, whatever is open. */
  public synchronized void moveTo(long offset) {
    closed = true;
    open.clear();
    next = offset;
  }

  /** True after {@link #close}. */
  public synchronized boolean isClosed() {
    return closed;
  }

  /** True if no listener has a message. */
  public synchronized boolean isQuiet() {
    return running == 0;
  }
}

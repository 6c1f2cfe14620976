package io.escrowmq.openmessaging.pubsub;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Limits the number of messages that an asynchronous listener has not committed yet. Thread-safe.
 */
final class UncommittedLimiter {

  private final int limit;

  /** The uncommitted messages, oldest first. */
  private final Set<Object> messages = new LinkedHashSet<>();

  UncommittedLimiter(int limit) {
    this.limit = limit;
  }

  /**
   * Waits until the number of messages is below the limit, and adds the message. After the timeout,
   * the message replaces the oldest one, so that messages that are never committed do not occupy
   * the limit permanently.
   *
   * @return false if the wait timed out
   */
  synchronized boolean admit(Object message, long timeoutMs) throws InterruptedException {
    boolean inTime = awaitFewerThan(limit, timeoutMs);
    if (!inTime) {
      messages.remove(messages.iterator().next());
    }
    messages.add(message);
    return inTime;
  }

  /**
   * Removes a committed message. Has no effect if {@code admit} has already evicted the message.
   */
  synchronized void release(Object message) {
    messages.remove(message);
    notifyAll();
  }

  /** Waits until all messages are committed, or until the timeout. */
  synchronized void awaitEmpty(long timeoutMs) throws InterruptedException {
    awaitFewerThan(1, timeoutMs);
  }

  private synchronized boolean awaitFewerThan(int count, long timeoutMs)
      throws InterruptedException {
    long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
    while (messages.size() >= count) {
      long leftNanos = deadlineNanos - System.nanoTime();
      if (leftNanos <= 0) {
        return false;
      }
      TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
    }
    return true;
  }
}

package io.escrowmq.protocol.net;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Counts the requests that have not been answered yet, so that a stopping server can wait for them.
 */
public final class InFlightRequestCounter {

  private final AtomicLong count = new AtomicLong();
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition none = lock.newCondition();
  private volatile boolean closed;

  /** Creates a counter with no open requests. */
  public InFlightRequestCounter() {}

  /**
   * Counts a new request. Check {@link #isClosed} only after this call, so that {@link #awaitNone}
   * cannot miss the request.
   */
  public void began() {
    count.incrementAndGet();
  }

  /** Records that a request was answered, or that its client has disconnected. */
  public void ended() {
    if (count.decrementAndGet() == 0 && closed) {
      lock.lock();
      try {
        none.signalAll();
      } finally {
        lock.unlock();
      }
    }
  }

  /** Returns the number of open requests. */
  public long count() {
    return count.get();
  }

  /** Returns whether new requests are to be rejected. */
  public boolean isClosed() {
    return closed;
  }

  /** Stops admitting new requests. */
  public void close() {
    closed = true;
  }

  /** Waits until all open requests are answered. Returns false on timeout. */
  public boolean awaitNone(Duration timeout) throws InterruptedException {
    long leftNanos = timeout.toNanos();
    lock.lock();
    try {
      while (count.get() > 0) {
        if (leftNanos <= 0) {
          return false;
        }
        leftNanos = none.awaitNanos(leftNanos);
      }
      return true;
    } finally {
      lock.unlock();
    }
  }
}

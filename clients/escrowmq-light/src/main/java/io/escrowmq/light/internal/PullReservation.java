package io.escrowmq.light.internal;

import java.util.concurrent.TimeUnit;

/**
 * The prefetch memory that the pulls of one queue reserve. A pull from a backlog reserves the size
 * of the previous response. A long poll at the end of the queue reserves nothing, so idle queues
 * never hold up busy ones; its response is fetched again if the memory is used up by then.
 * Thread-safe.
 */
public final class PullReservation {

  /** The servers' default limit for a message, which the first response may reach. */
  private static final int FIRST_RESPONSE_BYTES = 4 << 20;

  /** The reservation of an unanswered pull expires, so that one broker cannot stop the others. */
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final PrefetchLimiter limiter;
  private int expectedBytes = FIRST_RESPONSE_BYTES;
  private int reservedBytes;
  private long reservedAtNanos;
  private boolean first = true;

  public PullReservation(PrefetchLimiter limiter) {
    this.limiter = limiter;
  }

  /** Reserves memory for the next pull. Returns false if the pull must wait. */
  public synchronized boolean tryAcquire(long nowNanos) {
    if (!limiter.tryReserve(expectedBytes)) {
      return false;
    }
    reservedBytes = expectedBytes;
    reservedAtNanos = nowNanos;
    expectedBytes = 0;
    return true;
  }

  /**
   * Whether the pull may be a long poll. The first pull only finds out whether there is a backlog.
   */
  public synchronized boolean allowsLongPoll() {
    return !first;
  }

  /**
   * Records a response, and returns false if its messages must be dropped and pulled again.
   *
   * @param backlog whether the queue has further messages
   */
  public synchronized boolean onResponse(int bytes, boolean backlog) {
    boolean accepted = limiter.accepts(bytes, reservedBytes);
    expectedBytes = backlog || !accepted ? bytes : 0;
    first = false;
    return accepted;
  }

  public synchronized void releaseIfExpired(long nowNanos) {
    if (nowNanos - reservedAtNanos >= TIMEOUT_NANOS) {
      release();
    }
  }

  /** Ends the reservation of a pull that was not sent. The next pull reserves the same. */
  public synchronized void cancel() {
    expectedBytes = reservedBytes;
    release();
  }

  /** Ends the reservation, if there is one. */
  public synchronized void release() {
    limiter.release(reservedBytes);
    reservedBytes = 0;
  }
}

package io.escrowmq.light.internal;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/** The messages of one fetch response, whose leases are renewed together. Thread-safe. */
public final class FetchedBatch {

  /**
   * The time without a completed listener call after which the batch counts as stalled and its
   * leases are left to expire.
   */
  private static final long STALL_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(30);

  /**
   * How often a lease is renewed within its duration. Two renewals in a row may fail before the
   * lease expires.
   */
  private static final int RENEWALS_PER_LEASE = 3;

  private final Consumer<Duration> renewal;
  private final AtomicInteger remaining;
  private final int bytesEach;
  private volatile long progressNanos;
  private long renewedNanos;

  /**
   * Creates a batch of {@code count} messages.
   *
   * @param renewal extends the leases of all messages by the given time
   */
  public FetchedBatch(int count, int bytes, Consumer<Duration> renewal, long nowNanos) {
    this.bytesEach = bytes / count;
    this.renewal = renewal;
    this.progressNanos = nowNanos;
    this.renewedNanos = nowNanos;
    this.remaining = new AtomicInteger(count);
  }

  /** Returns the average memory of a message. */
  public int bytesEach() {
    return bytesEach;
  }

  /** Records that a listener has returned from some messages of this batch. */
  public void recordProgress(long nowNanos) {
    progressNanos = nowNanos;
  }

  /**
   * Records that {@code count} messages are settled. Returns true if the whole batch is settled.
   */
  public boolean complete(int count) {
    return remaining.addAndGet(-count) == 0;
  }

  public boolean isStalled(long nowNanos) {
    return nowNanos - progressNanos >= STALL_TIMEOUT_NANOS;
  }

  /** Renews the leases when due. Called on the timer thread. */
  public void renewIfDue(Duration lease, long nowNanos) {
    if (nowNanos - renewedNanos >= lease.toNanos() / RENEWALS_PER_LEASE && !isStalled(nowNanos)) {
      renewedNanos = nowNanos;
      renewal.accept(lease);
    }
  }
}

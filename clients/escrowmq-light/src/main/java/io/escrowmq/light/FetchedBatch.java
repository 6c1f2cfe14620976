package io.escrowmq.light;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** The messages of one fetch response, whose leases are renewed together. Thread-safe. */
final class FetchedBatch {

  /**
   * The time without a completed listener call after which the batch counts as stalled and its
   * leases are left to expire.
   */
  private static final long STALL_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(30);

  /** Allows two renewals to fail before the lease expires. */
  private static final int RENEWALS_PER_LEASE = 3;

  private final List<InFlightMessage> messages;
  private final AtomicInteger remaining;
  private volatile long progressNanos;
  private long renewedNanos;

  FetchedBatch(List<InFlightMessage> messages, long nowNanos) {
    this.messages = messages;
    this.progressNanos = nowNanos;
    this.renewedNanos = nowNanos;
    this.remaining = new AtomicInteger(messages.size());
  }

  /** Records that a listener has returned from some messages of this batch. */
  void recordProgress(long nowNanos) {
    progressNanos = nowNanos;
  }

  /**
   * Records that one message needs no further renewal. Returns true if that was the last message.
   */
  boolean completeOne() {
    return remaining.decrementAndGet() == 0;
  }

  boolean isStalled(long nowNanos) {
    return nowNanos - progressNanos >= STALL_TIMEOUT_NANOS;
  }

  /** Renews the leases when due. Called on the timer thread. */
  void renewIfDue(Duration lease, long nowNanos) {
    if (nowNanos - renewedNanos >= lease.toNanos() / RENEWALS_PER_LEASE && !isStalled(nowNanos)) {
      renewedNanos = nowNanos;
      messages.forEach(one -> one.renew(lease));
    }
  }
}

package io.escrowmq.light;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** The messages of one answer, whose leases are renewed together. Thread-safe. */
final class Delivery {

  /** A listener that has not come back for so long hangs, and others get its messages. */
  private static final long MOST_STILL_NANOS = TimeUnit.MINUTES.toNanos(30);

  /** So two renewals may fail. */
  private static final int RENEWALS_PER_LEASE = 3;

  private final List<Held> leases;
  private final AtomicInteger open;
  private volatile long progressNanos;
  private long renewedNanos;

  Delivery(List<Held> leases, long nowNanos) {
    this.leases = leases;
    this.progressNanos = nowNanos;
    this.renewedNanos = nowNanos;
    this.open = new AtomicInteger(leases.size());
  }

  /** A listener has come back from some of its messages. */
  void progressed(long nowNanos) {
    progressNanos = nowNanos;
  }

  /** One of them needs no renewal any more; true if it was the last. */
  boolean endsWithOne() {
    return open.decrementAndGet() == 0;
  }

  boolean hangs(long nowNanos) {
    return nowNanos - progressNanos >= MOST_STILL_NANOS;
  }

  /** For the timer's thread. */
  void renewIfDue(Duration lease, long nowNanos) {
    if (nowNanos - renewedNanos >= lease.toNanos() / RENEWALS_PER_LEASE && !hangs(nowNanos)) {
      renewedNanos = nowNanos;
      leases.forEach(one -> one.renew(lease));
    }
  }
}

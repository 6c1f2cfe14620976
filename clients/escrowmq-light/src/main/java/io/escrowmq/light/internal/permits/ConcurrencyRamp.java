package io.escrowmq.light.internal.permits;

import java.util.concurrent.TimeUnit;

/**
 * Lets the concurrent calls grow only with their successes, so that a backlog does not meet a
 * failing dependency with all threads at once. Not thread-safe.
 */
final class ConcurrencyRamp {
  private static final int INITIAL_CALLS = 2;

  /** Also the time after which calls that hang make room for another. */
  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(4);

  private int limit = INITIAL_CALLS;
  private int running;
  private int peak;
  private long periodStartNanos;

  ConcurrencyRamp(long nowNanos) {
    this.periodStartNanos = nowNanos;
  }

  boolean hasRoom() {
    return running < limit;
  }

  boolean isIdle() {
    return running == 0;
  }

  void onStart() {
    peak = Math.max(peak, ++running);
  }

  void onSuccess() {
    limit = Math.max(limit, Math.min(limit + 1, peak + INITIAL_CALLS));
  }

  void onEnd() {
    running--;
  }

  void restart() {
    limit = running + INITIAL_CALLS;
    peak = running;
  }

  /** Adapts the limit to the use of the last period. */
  void tick(long nowNanos) {
    if (nowNanos - periodStartNanos >= PERIOD_NANOS) {
      limit = Math.max(INITIAL_CALLS, peak + 1);
      peak = running;
      periodStartNanos = nowNanos;
    }
  }
}

package io.escrowmq.broker.delays;

import io.escrowmq.spi.storage.engine.ExponentialBackoff;

/** The pause after failures, which doubles with each one. Not thread-safe. */
final class Backoff {

  static final long MIN_PAUSE_MS = 100;
  private static final ExponentialBackoff BACKOFF =
      ExponentialBackoff.ofMillis(MIN_PAUSE_MS, 10_000);

  private int failures;
  private long pauseMs;
  private long retryAtMs = Long.MIN_VALUE;

  void onFailure(long nowMs) {
    pauseMs = BACKOFF.delay(++failures, nowMs).toMillis();
    retryAtMs = nowMs + pauseMs;
  }

  void reset() {
    failures = 0;
    pauseMs = 0;
    retryAtMs = Long.MIN_VALUE;
  }

  /** Returns the current pause; 0 unless the last attempt has failed. */
  long pauseMs() {
    return pauseMs;
  }

  int failures() {
    return failures;
  }

  long retryAtMs() {
    return retryAtMs;
  }
}

package io.escrowmq.broker.delays;

/** The pause after failures, which doubles with each one. Not thread-safe. */
final class Backoff {

  static final long MIN_PAUSE_MS = 100;
  private static final long MAX_PAUSE_MS = 10_000;

  private long pauseMs;
  private long retryAtMs = Long.MIN_VALUE;

  void onFailure(long nowMs) {
    pauseMs = Math.clamp(2 * pauseMs, MIN_PAUSE_MS, MAX_PAUSE_MS);
    retryAtMs = nowMs + pauseMs;
  }

  void reset() {
    pauseMs = 0;
    retryAtMs = Long.MIN_VALUE;
  }

  /** Returns the current pause; 0 unless the last attempt has failed. */
  long pauseMs() {
    return pauseMs;
  }

  long retryAtMs() {
    return retryAtMs;
  }
}

package io.escrowmq.tx;

import io.escrowmq.tx.rules.CheckPolicy;

/**
 * Limits the rate of check-backs to one producer group with a token bucket, whose rate ramps up
 * linearly after the group reconnects. Owned by the scheduler's thread.
 */
final class GroupCheckRateLimiter {

  private static final double INITIAL_RATE_FRACTION = 0.1;

  private final CheckPolicy policy;
  private boolean present;
  private long presentSinceMs;
  private long refilledMs;
  private double tokens;

  GroupCheckRateLimiter(CheckPolicy policy) {
    this.policy = policy;
  }

  /** Records whether a member of the group is currently connected. */
  void observe(boolean reachable, long nowMs) {
    if (reachable && !present) {
      presentSinceMs = nowMs;
      refilledMs = nowMs;
      tokens = Math.max(1, policy.groupBurst() * INITIAL_RATE_FRACTION);
    }
    present = reachable;
    if (present) {
      refill(nowMs);
    }
  }

  boolean present() {
    return present;
  }

  boolean hasToken() {
    return present && tokens >= 1;
  }

  void take() {
    tokens--;
  }

  private void refill(long nowMs) {
    if (nowMs < refilledMs) {
      // The clock was set back. Keeps both the tokens and the time since the group connected.
      presentSinceMs -= refilledMs - nowMs;
      refilledMs = nowMs;
    }
    long elapsedMs = nowMs - refilledMs;
    refilledMs = nowMs;
    double perMs = share(nowMs) * policy.groupRatePerSecond() / 1000.0;
    tokens = Math.min(policy.groupBurst(), tokens + elapsedMs * perMs);
  }

  private double share(long nowMs) {
    long rampMs = policy.ramp().toMillis();
    long sinceMs = nowMs - presentSinceMs;
    return sinceMs >= rampMs
        ? 1
        : INITIAL_RATE_FRACTION + (1 - INITIAL_RATE_FRACTION) * sinceMs / rampMs;
  }
}

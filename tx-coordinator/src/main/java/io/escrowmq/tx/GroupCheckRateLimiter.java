package io.escrowmq.tx;

import io.escrowmq.tx.rules.CheckPolicy;

/**
 * Limits the rate of check-backs to one producer group with a token bucket, whose rate ramps up
 * linearly after the group reconnects. Owned by the scheduler's thread.
 */
final class GroupCheckRateLimiter {

  private static final double INITIAL_RATE_FRACTION = 0.1;

  private final CheckPolicy policy;
  private boolean connected;
  private long connectedSinceMs;
  private long refilledMs;
  private double tokens;

  GroupCheckRateLimiter(CheckPolicy policy) {
    this.policy = policy;
  }

  /** Records whether a member of the group is currently connected. */
  void observe(boolean reachable, long nowMs) {
    if (reachable && !connected) {
      connectedSinceMs = nowMs;
      refilledMs = nowMs;
      tokens = Math.max(1, policy.groupBurst() * INITIAL_RATE_FRACTION);
    }
    connected = reachable;
    if (connected) {
      refill(nowMs);
    }
  }

  boolean connected() {
    return connected;
  }

  boolean hasToken() {
    return connected && tokens >= 1;
  }

  void take() {
    tokens--;
  }

  private void refill(long nowMs) {
    if (nowMs < refilledMs) {
      // The clock was set back. Keeps both the tokens and the time since the group connected.
      connectedSinceMs -= refilledMs - nowMs;
      refilledMs = nowMs;
    }
    long elapsedMs = nowMs - refilledMs;
    refilledMs = nowMs;
    double perMs = rateFraction(nowMs) * policy.groupRatePerSecond() / 1000.0;
    tokens = Math.min(policy.groupBurst(), tokens + elapsedMs * perMs);
  }

  private double rateFraction(long nowMs) {
    long rampMs = policy.ramp().toMillis();
    long sinceMs = nowMs - connectedSinceMs;
    return sinceMs >= rampMs
        ? 1
        : INITIAL_RATE_FRACTION + (1 - INITIAL_RATE_FRACTION) * sinceMs / rampMs;
  }
}

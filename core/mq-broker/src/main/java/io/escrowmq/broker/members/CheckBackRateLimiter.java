package io.escrowmq.broker.members;

import io.escrowmq.spi.protocol.ClientConnection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Limits the rate of check-backs to each client on each connection, with a token bucket that holds
 * one second's worth of tokens. Thread-safe.
 */
final class CheckBackRateLimiter {

  private static final double MS_PER_SECOND = 1000;

  private final int perSecond;
  private final Map<ClientEndpoint, TokenBucket> buckets = new ConcurrentHashMap<>();

  CheckBackRateLimiter(int perSecond) {
    this.perSecond = perSecond;
  }

  /** Takes a token and returns true if the member may receive another check-back. */
  boolean tryAcquire(ClientEndpoint member, long nowMs) {
    return buckets
        .computeIfAbsent(member, _ -> new TokenBucket(perSecond, nowMs))
        .tryAcquire(perSecond, nowMs);
  }

  void forget(ClientEndpoint member) {
    buckets.remove(member);
  }

  void forget(ClientConnection connection) {
    buckets.keySet().removeIf(member -> member.connection().equals(connection));
  }

  private static final class TokenBucket {
    private double tokens;
    private long atMs;

    TokenBucket(double tokens, long atMs) {
      this.tokens = tokens;
      this.atMs = atMs;
    }

    synchronized boolean tryAcquire(int perSecond, long nowMs) {
      // A backward clock step must not remove tokens.
      long elapsedMs = Math.max(0, nowMs - atMs);
      tokens = Math.min(perSecond, tokens + elapsedMs * perSecond / MS_PER_SECOND);
      atMs = nowMs;
      if (tokens < 1) {
        return false;
      }
      tokens--;
      return true;
    }
  }
}

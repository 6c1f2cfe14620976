package io.escrowmq.broker.members;

import io.escrowmq.broker.runtime.TokenBucket;
import io.escrowmq.spi.protocol.ClientConnection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Limits the rate of check-backs to each client on each connection, with a token bucket that holds
 * one second's worth of tokens. Thread-safe.
 */
final class CheckBackRateLimiter {

  private final int perSecond;
  private final Map<ClientEndpoint, TokenBucket> buckets = new ConcurrentHashMap<>();

  CheckBackRateLimiter(int perSecond) {
    this.perSecond = perSecond;
  }

  /** Takes a token and returns true if the member may receive another check-back. */
  boolean tryAcquire(ClientEndpoint member, long nowMs) {
    long nowNanos = TimeUnit.MILLISECONDS.toNanos(nowMs);
    TokenBucket bucket = buckets.computeIfAbsent(member, _ -> new TokenBucket(perSecond, nowNanos));
    synchronized (bucket) {
      if (bucket.refill(perSecond, nowNanos) < 1) {
        return false;
      }
      bucket.take(1);
      return true;
    }
  }

  void forget(ClientEndpoint member) {
    buckets.remove(member);
  }

  void forget(ClientConnection connection) {
    buckets.keySet().removeIf(member -> member.connection().equals(connection));
  }
}

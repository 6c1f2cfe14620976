package io.escrowmq.broker.members;

import io.escrowmq.spi.protocol.ClientConnection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Limits the rate of check-backs to each client on each connection, with a token bucket that holds one second's worth of tokens. Thread-safe.
 */
final class QuestionShares {

  private static final double MS_PER_SECOND = 1000;

  private final int perSecond;
  private final Map<Membership, Share> shares = new ConcurrentHashMap<>();

  QuestionShares(int perSecond) {
    this.perSecond = perSecond;
  }

  /**
   * Takes a token and returns true if the member may receive another check-back.
   */
  boolean take(Membership member, long nowMs) {
    return shares.computeIfAbsent(member, _ -> new Share(perSecond, nowMs)).take(perSecond, nowMs);
  }

  void forget(Membership member) {
    shares.remove(member);
  }

  void forget(ClientConnection connection) {
    shares.keySet().removeIf(member -> member.connection().equals(connection));
  }

  private static final class Share {
    private double tokens;
    private long atMs;

    Share(double tokens, long atMs) {
      this.tokens = tokens;
      this.atMs = atMs;
    }

    synchronized boolean take(int perSecond, long nowMs) {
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

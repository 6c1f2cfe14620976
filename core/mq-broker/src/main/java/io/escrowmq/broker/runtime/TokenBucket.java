package io.escrowmq.broker.runtime;

/**
 * A token bucket that by default holds at most the tokens of one second. The balance can be
 * negative. Not thread-safe.
 */
public final class TokenBucket {

  private static final double NANOS_PER_SECOND = 1e9;

  private double tokens;
  private long filledNanos;

  public TokenBucket(long tokens, long nowNanos) {
    this.tokens = (double) tokens;
    this.filledNanos = nowNanos;
  }

  /**
   * Adds the tokens that are due, and returns the balance. A backward clock step removes no tokens.
   */
  public double refill(long perSecond, long nowNanos) {
    return refill((double) perSecond, (double) perSecond, nowNanos);
  }

  /** Like {@link #refill(long, long)}, for a bucket that holds at most {@code capacity} tokens. */
  public double refill(double perSecond, double capacity, long nowNanos) {
    double elapsedNanos = (double) Math.max(0, nowNanos - filledNanos);
    filledNanos = nowNanos;
    tokens = Math.min(capacity, tokens + elapsedNanos * perSecond / NANOS_PER_SECOND);
    return tokens;
  }

  public double balance() {
    return tokens;
  }

  public void setBalance(long balance) {
    tokens = (double) balance;
  }

  /** Removes tokens regardless of the balance. A negative amount puts tokens back. */
  public void take(long amount) {
    tokens -= (double) amount;
  }
}

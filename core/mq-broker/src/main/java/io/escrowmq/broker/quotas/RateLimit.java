package io.escrowmq.broker.quotas;

import io.escrowmq.broker.runtime.TokenBucket;
import io.escrowmq.spi.protocol.quotas.QuotaEntity;
import io.escrowmq.spi.protocol.quotas.QuotaKind;
import io.escrowmq.spi.protocol.quotas.QuotaLimits;
import io.escrowmq.spi.protocol.quotas.QuotaUsage;

/**
 * One rate limit. The bucket holds the tokens of one second. A request is never split, so the
 * balance may become negative; later requests wait until that debt is repaid. Not thread-safe.
 */
final class RateLimit {

  private static final double NANOS_PER_SECOND = 1e9;

  final QuotaKind kind;
  long delayed;
  long refused;
  private long limit = QuotaLimits.UNLIMITED;
  private final TokenBucket bucket;
  private long total;
  private Sample older;
  private Sample newer;

  private record Sample(long total, long nanos) {}

  RateLimit(QuotaKind kind, long nowNanos) {
    this.kind = kind;
    this.bucket = new TokenBucket(0, nowNanos);
    this.older = new Sample(0, nowNanos);
    this.newer = older;
  }

  long limit() {
    return limit;
  }

  boolean isLimited() {
    return limit != QuotaLimits.UNLIMITED;
  }

  /**
   * Sets the rate. A changed rate refills the bucket, because a negative balance could take hours
   * to repay at a lower rate.
   */
  void setLimit(long perSecond) {
    if (perSecond != limit) {
      limit = perSecond;
      bucket.setBalance(perSecond);
    }
  }

  /** Adds the tokens that are due, and returns the milliseconds until the debt is repaid. */
  long debtMs(long nowNanos) {
    double tokens = bucket.refill(limit, nowNanos);
    return !isLimited() || tokens >= 0 ? 0 : (long) Math.ceil(-tokens * 1000 / (double) limit);
  }

  /** Returns the unused tokens at the last call of {@link #debtMs}; negative during a debt. */
  long balance() {
    return (long) bucket.balance();
  }

  void take(long amount) {
    bucket.take(amount);
    total += amount;
  }

  /**
   * Puts tokens back into the bucket. The usage total is not reduced, because monitoring systems
   * interpret a decreasing counter as a restart.
   */
  void refund(long amount) {
    bucket.take(-amount);
  }

  void sample(long nowNanos) {
    older = newer;
    newer = new Sample(total, nowNanos);
  }

  QuotaUsage usage(QuotaEntity entity, long nowNanos) {
    double seconds = Math.max(1, (nowNanos - older.nanos()) / NANOS_PER_SECOND);
    long rate = Math.round((total - older.total()) / seconds);
    return new QuotaUsage(entity, kind, limit, rate, total, delayed, refused);
  }
}

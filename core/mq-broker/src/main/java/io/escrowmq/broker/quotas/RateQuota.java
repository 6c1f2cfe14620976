package io.escrowmq.broker.quotas;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.quotas.QuotaEntity;
import io.escrowmq.spi.protocol.quotas.QuotaKind;
import io.escrowmq.spi.protocol.quotas.QuotaLimits;
import io.escrowmq.spi.protocol.quotas.QuotaUsage;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * The limits on messages and bytes of one user or topic in one direction. A request beyond a limit
 * is delayed, as in Kafka. A request is refused only if it would have to wait for so long that the
 * client could time out. Thread-safe.
 */
final class RateQuota {

  /**
   * The longest delay of a request. The official clients time out after 3 s, and a send may be
   * delayed by two quotas: the user's and the topic's.
   */
  static final long MAX_DELAY_MS = 1_000;

  /**
   * How long the response to a refused request is delayed. The official remoting producers retry at
   * once, so this delay is their only backoff.
   */
  static final long REFUSAL_DELAY_MS = 500;

  /**
   * Limits a read to a tenth of one second's quota, unless the bucket has unused tokens. This keeps
   * the debt (the negative token balance) that one read causes small.
   */
  private static final int READS_PER_SECOND = 10;

  /**
   * One read may use one second's quota divided by (this factor times the number of open reads).
   * All concurrent reads together then use at most half a second's quota, so their debt stays below
   * {@code MAX_DELAY_MS} and causes no refusal.
   */
  private static final int SHARES_PER_READ = 2;

  private final QuotaEntity entity;
  private final TimeSource time;
  private final RateLimit messages;
  private final RateLimit bytes;
  private long usedNanos;
  private int openReads;
  private long refusingUntilMs = Long.MIN_VALUE;

  /**
   * The mean size of the most recently counted messages. The initial value limits a pop to one
   * message until a size is known.
   */
  private long messageBytes = Long.MAX_VALUE;

  RateQuota(QuotaEntity entity, QuotaKind messageKind, QuotaKind byteKind, TimeSource time) {
    this.entity = entity;
    this.time = time;
    this.usedNanos = time.nanos();
    this.messages = new RateLimit(messageKind, usedNanos);
    this.bytes = new RateLimit(byteKind, usedNanos);
  }

  synchronized void setLimits(QuotaLimits limits) {
    messages.setLimit(limits.of(messages.kind));
    bytes.setLimit(limits.of(bytes.kind));
    refusingUntilMs = Long.MIN_VALUE;
  }

  /**
   * Like {@link #debtMs}, but also counts a delayed request in the statistics if the result is
   * positive.
   */
  synchronized long delayMs() {
    long debtMs = debtMs();
    if (debtMs > 0) {
      exceeded().delayed++;
    }
    return debtMs;
  }

  /** Returns the milliseconds until neither token bucket has a negative balance. */
  synchronized long debtMs() {
    usedNanos = time.nanos();
    return Math.max(messages.debtMs(usedNanos), bytes.debtMs(usedNanos));
  }

  /** Whether a further request would have to wait longer than {@link #MAX_DELAY_MS}. */
  boolean isExhausted() {
    return debtMs() > MAX_DELAY_MS;
  }

  /**
   * Whether to refuse a send. After one refusal, all sends are refused until the delayed refusal
   * has been sent to the client; otherwise later sends would overtake the refused one. No quota is
   * wasted, because the token balance stays negative for longer than that period.
   */
  synchronized boolean refusesSend() {
    long nowMs = time.steadyMs();
    if (nowMs >= refusingUntilMs && isExhausted()) {
      refusingUntilMs = nowMs + REFUSAL_DELAY_MS;
    }
    return nowMs < refusingUntilMs;
  }

  /** Counts a request, and returns the milliseconds by which to delay it. */
  synchronized long charge(long messageCount, long byteCount) {
    take(messageCount, byteCount);
    if (messages.debtMs(usedNanos) == 0 && bytes.debtMs(usedNanos) == 0) {
      return 0;
    }
    return Math.min(MAX_DELAY_MS, delayMs());
  }

  /** Charges the quota for messages that have already been let through, without delaying them. */
  synchronized void take(long messageCount, long byteCount) {
    long _ = debtMs();
    messages.take(messageCount);
    bytes.take(byteCount);
    if (messageCount > 0) {
      messageBytes = Math.max(1, byteCount / messageCount);
    }
  }

  /** Reverses {@link #charge} for a request that another quota has refused. */
  synchronized void refund(long messageCount, long byteCount) {
    messages.refund(messageCount);
    bytes.refund(byteCount);
  }

  /** Counts a refusal, and returns its error. */
  synchronized BrokerException refuse() {
    RateLimit rate = exceeded();
    rate.refused++;
    return new BrokerException(
        ErrorCode.THROTTLED,
        "%s has exceeded its quota of %s %s; the request had no effect"
            .formatted(entity.text(), rate.limit(), rate.kind.unit()),
        "Retry after a second and slow down, or raise the limit %s with './mq quota set'."
            .formatted(rate.kind.label()));
  }

  private RateLimit exceeded() {
    return !messages.isLimited() || bytes.debtMs(usedNanos) > messages.debtMs(usedNanos)
        ? bytes
        : messages;
  }

  /**
   * Counts a read as open until {@link #closeRead}, including the time for which it waits. Open
   * reads share the quota.
   */
  synchronized void openRead() {
    openReads++;
  }

  synchronized void closeRead() {
    openReads--;
  }

  /**
   * Like {@link #maxReadMessages}, but also converts the byte quota into a number of messages,
   * because a POP request has no byte limit.
   */
  synchronized int maxPopMessages(int requested) {
    int byCount = maxReadMessages(requested);
    return bytes.isLimited()
        ? (int) Math.min(byCount, Math.max(1, share(bytes) / messageBytes))
        : byCount;
  }

  /** Returns the number of messages that one read may return. */
  synchronized int maxReadMessages(int requested) {
    return maxRead(messages, requested);
  }

  /** Returns the number of bytes after which one read ends. */
  synchronized int maxReadBytes(int requested) {
    return maxRead(bytes, requested);
  }

  private int maxRead(RateLimit rate, int requested) {
    return rate.isLimited() ? (int) Math.min(requested, share(rate)) : requested;
  }

  /**
   * Returns the number of tokens that one read may use. The number grows with the bucket's unused
   * tokens, because a reader with slow round trips could otherwise not reach its quota.
   */
  private long share(RateLimit rate) {
    int shares = SHARES_PER_READ * Math.max(1, openReads);
    long base = Math.max(1, rate.limit() / Math.max(READS_PER_SECOND, shares));
    return Math.max(base, rate.balance() / shares);
  }

  /**
   * Takes a sample for the reported rates. Returns true if the quota has no debt and was unused for
   * {@code idleTime}, so that it can be dropped from memory.
   */
  synchronized boolean sampleAndCheckIdle(Duration idleTime) {
    long nowNanos = time.nanos();
    messages.sample(nowNanos);
    bytes.sample(nowNanos);
    return nowNanos - usedNanos > idleTime.toNanos()
        && messages.debtMs(nowNanos) == 0
        && bytes.debtMs(nowNanos) == 0;
  }

  synchronized List<QuotaUsage> usage() {
    long nowNanos = time.nanos();
    return Stream.of(messages, bytes)
        .filter(RateLimit::isLimited)
        .map(rate -> rate.usage(entity, nowNanos))
        .toList();
  }
}

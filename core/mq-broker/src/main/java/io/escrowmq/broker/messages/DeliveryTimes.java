package io.escrowmq.broker.messages;

import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.DelayLevels;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * Computes a message's delivery time from its delay properties (source: Apache RocketMQ 5.x). A
 * delay level takes precedence over the timer properties, which apply in the order TIMER_DELAY_SEC,
 * TIMER_DELAY_MS, TIMER_DELIVER_MS.
 */
public record DeliveryTimes(DelayLevels levels, Duration maxDelay) {

  /** The delivery time that means immediate delivery. */
  public static final long NOW = 0;

  private static final long MS_PER_SECOND = 1000;

  /** Creates an instance with the configured delay levels and maximum delay. */
  public static DeliveryTimes by(BrokerSettings settings) {
    return new DeliveryTimes(
        new DelayLevels(settings.topics().delayLevels()), settings.limits().maxDelay());
  }

  /**
   * Returns the delivery time in milliseconds since the epoch if it is in the future, otherwise
   * {@link #NOW}.
   */
  public long of(PropertyScan scan, long nowMs) {
    long level = scan.delayLevel == null ? 0 : number("DELAY", scan.delayLevel);
    if (level > 0) {
      return ofLevel((int) Math.min(level, Integer.MAX_VALUE), nowMs);
    }
    if (scan.delaySeconds != null) {
      long seconds = number("TIMER_DELAY_SEC", scan.delaySeconds);
      return later(nowMs, Math.min(seconds, Long.MAX_VALUE / MS_PER_SECOND) * MS_PER_SECOND);
    }
    if (scan.delayMs != null) {
      return later(nowMs, number("TIMER_DELAY_MS", scan.delayMs));
    }
    if (scan.deliverAtMs != null) {
      long atMs = number("TIMER_DELIVER_MS", scan.deliverAtMs);
      return atMs <= nowMs ? NOW : later(nowMs, atMs - nowMs);
    }
    return NOW;
  }

  /**
   * Returns the relative delay that a message requests, or empty if it requests an absolute time or
   * no delay.
   */
  public OptionalLong delayMs(PropertyScan scan) {
    // Compute the delivery time as if the current time were 1, then subtract 1. Any base time would
    // do, because only relative delays are evaluated.
    long atMs = scan.deliverAtMs != null && !hasRelativeDelay(scan) ? NOW : of(scan, 1);
    return atMs == NOW ? OptionalLong.empty() : OptionalLong.of(atMs - 1);
  }

  private static boolean hasRelativeDelay(PropertyScan scan) {
    boolean level = scan.delayLevel != null && number("DELAY", scan.delayLevel) > 0;
    return level || scan.delaySeconds != null || scan.delayMs != null;
  }

  /** Returns the delivery time for a delay level, or {@link #NOW} if the level has no delay. */
  public long ofLevel(int level, long nowMs) {
    long delayMs = levels.delayMs(level);
    return delayMs == 0 ? NOW : nowMs + delayMs;
  }

  /** Returns the delay of a level. */
  public long delayMsOf(int level) {
    return levels.delayMs(level);
  }

  private long later(long nowMs, long delayMs) {
    if (delayMs <= 0) {
      return NOW;
    }
    if (delayMs > maxDelay.toMillis()) {
      throw new BrokerException(
          ErrorCode.MESSAGE_ILLEGAL,
          "a delay of " + delayMs + " ms is too long, the limit is " + maxDelay.toMillis() + " ms",
          "Use a shorter delay.");
    }
    return nowMs + delayMs;
  }

  private static long number(String name, String value) {
    try {
      return Long.parseLong(value.strip());
    } catch (NumberFormatException e) {
      throw new BrokerException(
          ErrorCode.MESSAGE_ILLEGAL,
          "the property " + name + " is not a number: '" + value + "'",
          "Use an integer.",
          e);
    }
  }
}

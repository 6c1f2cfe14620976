package io.escrowmq.broker.messages;

import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.DelayLevels;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * When a message wants to be delivered (source: Apache RocketMQ 5.x; a delay level rules out the
 * timer properties, of those TIMER_DELAY_SEC comes first, then TIMER_DELAY_MS, then
 * TIMER_DELIVER_MS).
 */
public record DeliveryTimes(DelayLevels levels, Duration maxDelay) {

  /** Deliver at once. */
  public static final long NOW = 0;

  private static final long MS_PER_SECOND = 1000;

  /** With the levels and the longest delay that an operator chose. */
  public static DeliveryTimes by(BrokerSettings settings) {
    return new DeliveryTimes(
        new DelayLevels(settings.topics().delayLevels()), settings.limits().maxDelay());
  }

  /** Milliseconds since the epoch, later than now; or {@link #NOW}. */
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

  /** The delay that a message asked for; empty if it named a time or nothing. */
  public OptionalLong delayMs(PropertyScan scan) {
    // Any moment does, as long as nothing that is asked for lies before it.
    long atMs = scan.deliverAtMs != null && !wantsInterval(scan) ? NOW : of(scan, 1);
    return atMs == NOW ? OptionalLong.empty() : OptionalLong.of(atMs - 1);
  }

  private static boolean wantsInterval(PropertyScan scan) {
    boolean level = scan.delayLevel != null && number("DELAY", scan.delayLevel) > 0;
    return level || scan.delaySeconds != null || scan.delayMs != null;
  }

  /** The time that belongs to a level, or {@link #NOW}. */
  public long ofLevel(int level, long nowMs) {
    long delayMs = levels.delayMs(level);
    return delayMs == 0 ? NOW : nowMs + delayMs;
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
          "Give a whole number.",
          e);
    }
  }
}

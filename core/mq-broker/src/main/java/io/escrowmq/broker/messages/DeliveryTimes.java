package io.escrowmq.broker.messages;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.DelayLevels;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.MessageProperties;
import java.time.Duration;
import java.util.List;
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

  private static final List<String> RELATIVE_DELAYS =
      List.of(
          MessageProperties.DELAY_LEVEL,
          MessageProperties.DELAY_SECONDS,
          MessageProperties.DELAY_MS,
          PropertyNames.DELAYED_MS);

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
    int level = levelOf(scan);
    if (level > 0) {
      return ofLevel(level, nowMs);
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

  /**
   * Returns the relative delay of a held message. Releases up to 1.1.0 stored the request itself.
   */
  public OptionalLong storedDelayMs(String text) {
    return MessageProperties.find(text, PropertyNames.DELAYED_MS)
        .map(it -> OptionalLong.of(number(PropertyNames.DELAYED_MS, it)))
        .orElseGet(() -> delayMs(new PropertyScan(text)));
  }

  /**
   * Returns the properties to store for a new message, which request no delay once the message is
   * delivered. An absolute time stays, because it has passed by then.
   */
  public String toStored(String text, PropertyScan scan) {
    if (!hasRelativeDelay(scan)) {
      return scan.hasPastDelay() ? withoutDelay(text) : text;
    }
    // The relative delay has overridden any absolute time, which may still be in the future.
    String own = MessageProperties.remove(text, MessageProperties.DELIVER_AT_MS);
    OptionalLong delayMs = delayMs(scan);
    if (delayMs.isEmpty()) {
      return withoutDelay(own);
    }
    if (levelOf(scan) > 0) {
      return delayedByLevel(own, levelOf(scan));
    }
    long ms = delayMs.getAsLong();
    return scan.delaySeconds != null
        ? delayedBy(own, MessageProperties.DELAY_SECONDS, ms / MS_PER_SECOND, ms)
        : delayedBy(own, MessageProperties.DELAY_MS, ms, ms);
  }

  /** Returns the properties of a stored message's copy that is held for the delay of a level. */
  public String delayedByLevel(String text, int level) {
    int effective = Math.min(level, levels.count());
    return delayedBy(text, MessageProperties.DELAY_LEVEL, effective, levels.delayMs(level));
  }

  /** Keeps the request for RocketMQ's consumers, in the form that {@link PropertyScan} ignores. */
  private static String delayedBy(String text, String name, long requested, long delayMs) {
    return MessageProperties.append(
        MessageProperties.append(withoutDelay(text), name, PropertyScan.PAST_PREFIX + requested),
        PropertyNames.DELAYED_MS,
        Long.toString(delayMs));
  }

  /** Returns the properties without a relative delay, whether requested or past. */
  public static String withoutDelay(String text) {
    String own = text;
    for (String name : RELATIVE_DELAYS) {
      own = MessageProperties.remove(own, name);
    }
    return own;
  }

  /**
   * Whether the message is a consumer's copy of a stored one, with a delivery time that has passed.
   */
  public boolean isDelivered(PropertyScan scan, long nowMs) {
    return scan.cluster != null && of(scan, nowMs) == NOW;
  }

  private static boolean hasRelativeDelay(PropertyScan scan) {
    return levelOf(scan) > 0 || scan.delaySeconds != null || scan.delayMs != null;
  }

  private static int levelOf(PropertyScan scan) {
    return scan.delayLevel == null
        ? 0
        : Math.clamp(number("DELAY", scan.delayLevel), 0, Integer.MAX_VALUE);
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
      throw BrokerExceptions.illegalMessage(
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

package io.escrowmq.light.internal;

import java.time.Instant;

/**
 * Rejects delivery times that were evidently computed in the wrong unit, such as seconds instead of
 * milliseconds. The bounds are those of the server's {@code EpochTimes}; the server does not apply
 * them to the remoting protocol, where RocketMQ's own clients may send any time.
 */
public final class DeliveryTimeCheck {

  private static final Instant BEGINNING = Instant.ofEpochMilli(1);
  private static final Instant MIN = Instant.ofEpochMilli(100_000_000_000L);
  private static final Instant MAX = Instant.parse("+10000-01-02T00:00:00Z");

  private DeliveryTimeCheck() {}

  /**
   * Returns the given time.
   *
   * @throws IllegalArgumentException if the time is in 1970 to March 1973, other than the epoch
   *     itself, or after the year 9999
   */
  public static Instant checked(Instant time) {
    if (time.isAfter(BEGINNING) && time.isBefore(MIN)) {
      throw new IllegalArgumentException(
          "the delivery time "
              + time
              + " looks like seconds or a duration that was read as milliseconds since the epoch;"
              + " use Instant.ofEpochSecond for seconds, and Instant.now().plus for a duration");
    }
    if (time.isAfter(MAX)) {
      throw new IllegalArgumentException(
          "the delivery time "
              + time
              + " looks like milliseconds that were read as seconds, or like microseconds that were"
              + " read as milliseconds; pass milliseconds to Instant.ofEpochMilli");
    }
    return time;
  }
}

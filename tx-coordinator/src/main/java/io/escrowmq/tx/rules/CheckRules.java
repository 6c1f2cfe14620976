package io.escrowmq.tx.rules;

import io.escrowmq.spi.protocol.transactions.CheckRulesDesk.Rules;
import java.time.Duration;
import java.util.Optional;

/**
 * The check-back schedule of one transaction, which is parked when the schedule ends.
 *
 * @param first the delay from the half message to the first check-back, unless the message
 *     overrides it
 * @param interval the interval between the first and the second check-back
 * @param backoffPercent each further interval as a percentage of the previous one, {@link
 *     #NO_BACKOFF} to 1000
 * @param maxInterval the upper bound of an interval, unless {@code interval} is longer
 * @param jitterPercent the maximum percentage by which each interval is lengthened or shortened, 0
 *     to 50
 * @param limit the number of check-backs that reach a producer before the transaction is parked; 0
 *     for no limit
 * @param maxAge the age at which the transaction is parked
 */
public record CheckRules(
    Duration first,
    Duration interval,
    int backoffPercent,
    Duration maxInterval,
    int jitterPercent,
    int limit,
    Duration maxAge) {

  /** Every interval is as long as the first. */
  public static final int NO_BACKOFF = 100;

  private static final int MAX_BACKOFF = 1000;
  private static final int MAX_JITTER = 50;
  private static final double PERCENT = 100;
  private static final Duration MAX_DURATION = Duration.ofDays(3650);

  /**
   * RocketMQ's schedule: after 6 s, then every 30 s, 15 times, for at most 72 h. Unlike in
   * RocketMQ, the transaction is then parked.
   */
  public static final CheckRules DEFAULT =
      new CheckRules(
          Duration.ofSeconds(6),
          Duration.ofSeconds(30),
          NO_BACKOFF,
          Duration.ofMinutes(5),
          0,
          15,
          Duration.ofDays(3));

  /** Returns rules without backoff and jitter. */
  public static CheckRules regular(Duration first, Duration interval, int limit, Duration maxAge) {
    return new CheckRules(first, interval, NO_BACKOFF, interval, 0, limit, maxAge);
  }

  /**
   * Returns these rules with the overrides of a group, topic or message applied.
   *
   * @throws IllegalArgumentException if a value is out of its range
   */
  public CheckRules changedBy(Rules overrides) {
    return new CheckRules(
        overrides.first().orElse(first),
        overrides.interval().orElse(interval),
        overrides.backoffPercent().orElse(backoffPercent),
        overrides.maxInterval().orElse(maxInterval),
        overrides.jitterPercent().orElse(jitterPercent),
        overrides.limit().orElse(limit),
        overrides.maxAge().orElse(maxAge));
  }

  /** Converts these rules to the type of the admin API, with every optional field set. */
  public Rules rules() {
    return new Rules(
        Optional.of(first),
        Optional.of(interval),
        Optional.of(backoffPercent),
        Optional.of(maxInterval),
        Optional.of(jitterPercent),
        Optional.of(limit),
        Optional.of(maxAge));
  }

  public CheckRules {
    requireDuration("first", first, true);
    requireDuration("interval", interval, false);
    requireDuration("maxInterval", maxInterval, false);
    // Zero is allowed here for tests: the transaction is parked as soon as it is first due.
    requireDuration("maxAge", maxAge, true);
    requireRange("backoffPercent", backoffPercent, NO_BACKOFF, MAX_BACKOFF);
    requireRange("jitterPercent", jitterPercent, 0, MAX_JITTER);
    requireRange("limit", limit, 0, Integer.MAX_VALUE);
  }

  /**
   * Returns the delay until the next check-back.
   *
   * @param attempts the number of check-backs that reached a producer, including the one just sent;
   *     at least 1
   * @param seed the seed of the jitter; the same seed and attempt give the same delay
   */
  public long delayAfterMs(int attempts, long seed) {
    double factor = Math.pow(backoffPercent / PERCENT, Math.max(0, attempts - 1));
    long capMs = Math.max(interval.toMillis(), maxInterval.toMillis());
    double delayMs = Math.min((double) capMs, (double) interval.toMillis() * factor);
    double share = jitterPercent / PERCENT * pseudorandomUnit(seed + attempts);
    return Math.max(1, Math.round(delayMs * (1 + share)));
  }

  /** Returns a pseudorandom number from -1 to 1 (the finalizer of SplitMix64). */
  private static double pseudorandomUnit(long seed) {
    long z = seed * 0x9E3779B97F4A7C15L;
    z = (z ^ (z >>> 30)) * 0xBF58476D1CE4E5B9L;
    z = (z ^ (z >>> 27)) * 0x94D049BB133111EBL;
    z ^= z >>> 31;
    return (z >> 11) * 0x1.0p-52;
  }

  static void requireDuration(String name, Duration value, boolean zeroAllowed) {
    if (value.isNegative()
        || (!zeroAllowed && value.isZero())
        || value.compareTo(MAX_DURATION) > 0) {
      throw new IllegalArgumentException(
          name
              + " must be "
              + (zeroAllowed ? "0" : "above 0")
              + " to "
              + MAX_DURATION
              + ": "
              + value);
    }
  }

  static void requireRange(String name, int value, int min, int max) {
    if (value < min || value > max) {
      throw new IllegalArgumentException(name + " is " + min + " to " + max + ", not " + value);
    }
  }
}

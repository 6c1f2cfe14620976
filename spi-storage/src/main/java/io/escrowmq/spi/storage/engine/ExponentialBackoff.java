package io.escrowmq.spi.storage.engine;

import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.SplittableRandom;

/**
 * Retry delays that double from {@code initial} up to {@code max}. Jitter shortens each delay by up
 * to a quarter, so that callers that failed together do not retry together. Thread-safe.
 */
public record ExponentialBackoff(Duration initial, Duration max) {
  private static final double MAX_JITTER = 0.25;

  /**
   * Validates the delays.
   *
   * @throws IllegalArgumentException unless {@code 0 < initial <= max}
   */
  public ExponentialBackoff {
    if (!initial.isPositive() || initial.compareTo(max) > 0) {
      throw new IllegalArgumentException(
          "the initial delay " + initial + " must be positive and at most " + max);
    }
  }

  /** Returns a backoff whose delays are given in milliseconds. */
  public static ExponentialBackoff ofMillis(long initialMs, long maxMs) {
    return new ExponentialBackoff(Duration.ofMillis(initialMs), Duration.ofMillis(maxMs));
  }

  /**
   * Returns the delay before the next attempt. Equal arguments give equal delays.
   *
   * @param failures the number of consecutive failures, from 1
   * @param seed any number that differs between callers, such as the monotonic time or an id's hash
   */
  public Duration delay(int failures, long seed) {
    double doubled = Math.scalb((double) initial.toNanos(), Math.max(failures, 1) - 1);
    double jitter = new SplittableRandom(31 * seed + failures).nextDouble(MAX_JITTER);
    return Duration.ofNanos((long) (Math.min(doubled, (double) max.toNanos()) * (1 - jitter)));
  }

  /** Sleeps for the {@link #delay}, and returns false if the thread is interrupted. */
  public boolean sleep(int failures, TimeSource time) {
    return time.sleep(delay(failures, time.nanos()));
  }
}

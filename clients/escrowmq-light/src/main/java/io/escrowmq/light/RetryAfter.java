package io.escrowmq.light;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Thrown by a listener to receive its message again after a given time, for example the time of an
 * HTTP header {@code Retry-After}. No attempt is used up, and the later messages of the ordering
 * key wait. The exception also takes effect as the cause of another exception.
 */
public final class RetryAfter extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final Duration delay;

  /**
   * Creates the exception. A delay that is negative, as for a time in the past, counts as zero.
   * After a delay of more than 12 hours, the message already returns after 12 hours.
   */
  public RetryAfter(Duration delay) {
    this(delay, null);
  }

  /** Like {@link #RetryAfter(Duration)}, with the failure that asks for the delay. */
  public RetryAfter(Duration delay, @Nullable Throwable cause) {
    super("retry after " + delay, cause);
    this.delay = delay.isNegative() ? Duration.ZERO : delay;
  }

  /** Returns the time until the next delivery. */
  public Duration delay() {
    return delay;
  }
}

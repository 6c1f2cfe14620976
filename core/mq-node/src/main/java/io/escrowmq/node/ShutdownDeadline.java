package io.escrowmq.node;

import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;

/** The deadline of a graceful shutdown. */
final class ShutdownDeadline {

  /** Extra time for a step to notice that the deadline has passed. */
  static final Duration SLACK = Duration.ofSeconds(2);

  private final TimeSource time;
  private final long endNanos;

  ShutdownDeadline(TimeSource time, Duration grace) {
    this.time = time;
    this.endNanos = time.nanos() + grace.toNanos();
  }

  /** Returns the remaining time, at least zero. */
  Duration remaining() {
    return Duration.ofNanos(Math.max(0, endNanos - time.nanos()));
  }

  /**
   * Returns how long to wait for a shutdown step: the time until the deadline, plus {@link #SLACK}.
   */
  Duration stepTimeout() {
    return remaining().plus(SLACK);
  }
}

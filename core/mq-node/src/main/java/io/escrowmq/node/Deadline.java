package io.escrowmq.node;

import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** The moment at which a close stops being patient. */
final class Deadline {

  /** Extra time for a step that was told to stop at the deadline to notice. */
  static final Duration SLACK = Duration.ofSeconds(2);

  private final TimeSource time;
  private final long endNanos;

  Deadline(TimeSource time, Duration grace) {
    this.time = time;
    this.endNanos = time.nanos() + grace.toNanos();
  }

  /** Returns whether the latch opened in time. An interrupt ends the wait and stays set. */
  static boolean await(CountDownLatch latch, Duration timeout) {
    try {
      return latch.await(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** What is left, at least zero. */
  Duration remaining() {
    return Duration.ofNanos(Math.max(0, endNanos - time.nanos()));
  }

  /** How long to wait for a step that was told what remains. */
  Duration patience() {
    return remaining().plus(SLACK);
  }
}

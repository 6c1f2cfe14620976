package io.escrowmq.links.connector;

import io.escrowmq.spi.storage.TimeSource;
import java.util.concurrent.TimeUnit;

/**
 * Limits the bytes per second that a link copies in one direction, by delaying the next batch.
 * Thread-safe.
 */
final class RateLimiter {

  private final long bytesPerSecond;
  private final TimeSource time;
  private long freeAtNanos;

  /** A rate of 0 means no limit. */
  RateLimiter(long bytesPerSecond, TimeSource time) {
    this.bytesPerSecond = bytesPerSecond;
    this.time = time;
    this.freeAtNanos = time.nanos();
  }

  /** Counts bytes whose transfer began at the given time. */
  synchronized void record(long startNanos, int bytes) {
    if (bytesPerSecond > 0) {
      freeAtNanos +=
          Math.max(0, startNanos - freeAtNanos) + TimeUnit.SECONDS.toNanos(bytes) / bytesPerSecond;
    }
  }

  /** Returns the time until the next batch may start. */
  synchronized long delayMs() {
    return Math.max(0, TimeUnit.NANOSECONDS.toMillis(freeAtNanos - time.nanos()));
  }
}

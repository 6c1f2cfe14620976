package io.escrowmq.archive;

import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.function.Function;

/**
 * Makes the archive's compression yield the CPU to client requests during a burst of sends, while
 * the messages wait on the local disk. Compression stops yielding if uploads have not caught up for
 * a minute, or the disk is nearly full, but on at most half of the processors. Thread-safe.
 */
final class CompressionPriority {

  static final Duration MAX_BURST_DURATION = Duration.ofMinutes(1);

  /**
   * How long compression stops yielding after the engine has reported a nearly full disk. Each
   * retention run repeats the report.
   */
  static final Duration DISK_PRESSURE_DURATION = Duration.ofMinutes(5);

  private final TimeSource time;
  private final Semaphore equalShares =
      new Semaphore(Math.max(1, Runtime.getRuntime().availableProcessors() / 2));
  private volatile long lowUntilMs = Long.MIN_VALUE;
  private volatile long diskPressureEndMs = Long.MIN_VALUE;

  CompressionPriority(TimeSource time) {
    this.time = time;
  }

  /** Records that no upload is due. */
  void onCaughtUp() {
    lowUntilMs = time.steadyMs() + MAX_BURST_DURATION.toMillis();
  }

  void onDiskNearlyFull() {
    diskPressureEndMs = time.steadyMs() + DISK_PRESSURE_DURATION.toMillis();
  }

  boolean isLow() {
    long nowMs = time.steadyMs();
    return nowMs < lowUntilMs && nowMs >= diskPressureEndMs;
  }

  /** Runs a compression, which must call its argument often to let waiting threads run. */
  // The JVM ignores thread priorities on Linux, and correctness does not depend on the yield.
  @SuppressWarnings("ThreadPriorityCheck")
  <T> T run(Function<Runnable, T> compression) {
    if (isLow() || !equalShares.tryAcquire()) {
      return compression.apply(Thread::yield);
    }
    try {
      return compression.apply(() -> {});
    } finally {
      equalShares.release();
    }
  }
}

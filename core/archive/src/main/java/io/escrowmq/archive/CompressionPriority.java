package io.escrowmq.archive;

import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Lets clients' requests run before the archive's compression, so that the local disk absorbs a
 * burst of sends. Compression competes on equal terms while the archive is behind or the disk is
 * nearly full. Thread-safe.
 */
final class CompressionPriority {

  /** Spans several of the engine's retention runs, each of which reports a nearly full disk. */
  static final Duration DISK_PRESSURE_DURATION = Duration.ofMinutes(5);

  private final TimeSource time;
  private final BooleanSupplier archiveIsBehind;
  private volatile long diskPressureEndMs = Long.MIN_VALUE;

  CompressionPriority(TimeSource time, BooleanSupplier archiveIsBehind) {
    this.time = time;
    this.archiveIsBehind = archiveIsBehind;
  }

  void onDiskNearlyFull() {
    diskPressureEndMs = time.steadyMs() + DISK_PRESSURE_DURATION.toMillis();
  }

  boolean isLow() {
    return time.steadyMs() >= diskPressureEndMs && !archiveIsBehind.getAsBoolean();
  }

  /** Offers the processor to waiting threads, if the priority is low. */
  // The JVM ignores thread priorities on Linux, and correctness does not depend on the yield.
  @SuppressWarnings("ThreadPriorityCheck")
  void yieldIfLow() {
    if (isLow()) {
      Thread.yield();
    }
  }
}

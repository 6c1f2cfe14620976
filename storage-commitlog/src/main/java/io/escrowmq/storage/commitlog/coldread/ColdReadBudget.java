package io.escrowmq.storage.commitlog.coldread;

import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.stalls.StallCause;
import io.escrowmq.spi.storage.stalls.StallLog;
import java.util.function.LongSupplier;

/**
 * Limits the rate of cold reads (reads of log data that is not in the page cache) while producers
 * are sending. The limit is the log's write rate plus an extra rate, so that a consumer catches up
 * however fast the producers are. An adaptive extra rate doubles while the log's writes are fast,
 * and halves after a slow write. Thread-safe.
 */
final class ColdReadBudget {

  private static final double NANOS_PER_SECOND = 1e9;

  /** The minimum duration over which the write rate is measured. */
  private static final long SAMPLE_NANOS = 250_000_000;

  /**
   * The write rate below which producers count as idle. The threshold is above zero because
   * consumers' offset commits also grow the log.
   */
  private static final long MIN_WRITE_BYTES_PER_SECOND = 256 * 1024;

  /** A write or sync of this duration shows that the disk has no capacity left. */
  private static final long SLOW_WRITE_NANOS = 20_000_000;

  private final ColdReadLoader.Limits limits;
  private final StallLog stalls;
  private final LongSupplier logEnd;
  private final TimeSource time;
  private long sampleNanos;
  private long sampleEnd;
  private double writeBytesPerSecond;
  private long extraBytesPerSecond;
  private boolean delayedInSample;
  private long nextNanos;

  ColdReadBudget(
      ColdReadLoader.Limits limits, LongSupplier logEnd, StallLog stalls, TimeSource time) {
    this.limits = limits;
    this.stalls = stalls;
    this.extraBytesPerSecond = limits.minExtraBytesPerSecond();
    this.logEnd = logEnd;
    this.time = time;
    this.sampleNanos = time.nanos();
    this.sampleEnd = logEnd.getAsLong();
    this.nextNanos = sampleNanos;
  }

  /** Reserves a read, and returns the nanoseconds that the caller must wait before the read. */
  synchronized long reserve(long bytes) {
    long now = time.nanos();
    if (now - sampleNanos >= SAMPLE_NANOS) {
      long end = logEnd.getAsLong();
      writeBytesPerSecond = (end - sampleEnd) * NANOS_PER_SECOND / (now - sampleNanos);
      adapt(now - sampleNanos);
      sampleNanos = now;
      sampleEnd = end;
    }
    if (!isLimiting()) {
      return 0;
    }
    long waitNanos = Math.max(nextNanos - now, 0);
    double costNanos = bytes * NANOS_PER_SECOND / (writeBytesPerSecond + extraBytesPerSecond);
    nextNanos = now + waitNanos + (long) costNanos;
    delayedInSample |= waitNanos > 0;
    return waitNanos;
  }

  /** Returns whether the limit applied to the latest read. */
  synchronized boolean isLimiting() {
    return extraBytesPerSecond > 0 && writeBytesPerSecond >= MIN_WRITE_BYTES_PER_SECOND;
  }

  private void adapt(long elapsedNanos) {
    if (stalls.longestNanos(StallCause.DISK, elapsedNanos) >= SLOW_WRITE_NANOS
        || stalls.longestNanos(StallCause.REPLICATION, elapsedNanos) >= SLOW_WRITE_NANOS) {
      extraBytesPerSecond = Math.max(extraBytesPerSecond / 2, limits.minExtraBytesPerSecond());
    } else if (delayedInSample) {
      extraBytesPerSecond +=
          Math.min(extraBytesPerSecond, limits.maxExtraBytesPerSecond() - extraBytesPerSecond);
    }
    delayedInSample = false;
  }
}

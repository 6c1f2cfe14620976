package io.escrowmq.storage.commitlog.coldread;

import io.escrowmq.spi.storage.TimeSource;
import java.util.function.LongSupplier;

/**
 * Limits the rate of cold reads (reads of log data that is not in the page cache) while producers
 * are sending. The limit is the log's write rate plus a fixed rate, so that a consumer catches up
 * however fast the producers are. Thread-safe.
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

  private final long extraBytesPerSecond;
  private final LongSupplier logEnd;
  private final TimeSource time;
  private long sampleNanos;
  private long sampleEnd;
  private double writeBytesPerSecond;
  private long nextNanos;

  /**
   * Creates a budget.
   *
   * @param extraBytesPerSecond the amount by which reads may exceed writes; 0 for no limit
   */
  ColdReadBudget(long extraBytesPerSecond, LongSupplier logEnd, TimeSource time) {
    this.extraBytesPerSecond = extraBytesPerSecond;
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
      sampleNanos = now;
      sampleEnd = end;
    }
    if (extraBytesPerSecond == 0 || writeBytesPerSecond < MIN_WRITE_BYTES_PER_SECOND) {
      return 0;
    }
    long waitNanos = Math.max(nextNanos - now, 0);
    double costNanos = bytes * NANOS_PER_SECOND / (writeBytesPerSecond + extraBytesPerSecond);
    nextNanos = now + waitNanos + (long) costNanos;
    return waitNanos;
  }
}

package io.escrowmq.rocksdb.files;

import java.util.function.LongSupplier;

/**
 * Starts a retention run between the periodic ones when a store has outgrown its size limit by a
 * sixteenth. If a run does not shrink the store, the next run waits until the store has grown by
 * that amount again. One thread at a time.
 */
public final class SizeRetentionTrigger implements BackgroundScheduler.PeriodicTask {

  public static final long POLL_INTERVAL_MS = 500;

  private static final int EXCESS_DIVISOR = 16;
  private static final long MIN_EXCESS_BYTES = 8L << 20;

  private final long maxBytes;
  private final LongSupplier sizeBytes;
  private final Runnable retention;

  /**
   * If the last triggered retention run did not shrink the store, this is the store's smallest size
   * since that run; otherwise it is 0.
   */
  private long smallestBytes;

  public SizeRetentionTrigger(long maxBytes, LongSupplier sizeBytes, Runnable retention) {
    this.maxBytes = maxBytes;
    this.sizeBytes = sizeBytes;
    this.retention = retention;
  }

  @Override
  public void run() {
    long size = sizeBytes.getAsLong();
    smallestBytes = Math.min(smallestBytes, size);
    if (size - Math.max(maxBytes, smallestBytes)
        >= Math.max(maxBytes / EXCESS_DIVISOR, MIN_EXCESS_BYTES)) {
      retention.run();
      smallestBytes = sizeBytes.getAsLong() < size ? 0 : size;
    }
  }
}

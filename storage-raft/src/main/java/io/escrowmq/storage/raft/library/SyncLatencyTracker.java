package io.escrowmq.storage.raft.library;

import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.time.Duration;

/** Tracks the recent sync latency of this member's disk. Thread-safe. */
public final class SyncLatencyTracker {

  /** The threshold for a slow sync. An election waits for two syncs on each member that votes. */
  private static final long SLOW_NANOS = Duration.ofMillis(150).toNanos();

  private final TimeSource clock;

  /** The weight of each new sample in the moving average. */
  private static final double SAMPLE_WEIGHT = 0.05;

  /** After this time without a sync, the latency counts as unknown. */
  private static final long MAX_SAMPLE_AGE_NANOS = Duration.ofMinutes(1).toNanos();

  private volatile long lastNanos;

  /** The moving average of the sync time. Guarded by this. */
  private double typicalNanos;

  /** The time at which the last sync ended, if there was one. Guarded by this. */
  private long endedNanos;

  private boolean known;

  public SyncLatencyTracker(TimeSource clock) {
    this.clock = clock;
  }

  /** An operation that ends with a sync. */
  @FunctionalInterface
  public interface SyncOperation {
    void run() throws IOException;
  }

  public void measure(SyncOperation change) throws IOException {
    long began = clock.nanos();
    change.run();
    long took = clock.nanos() - began;
    lastNanos = took;
    updateAverage(took);
  }

  private synchronized void updateAverage(long took) {
    typicalNanos =
        known ? typicalNanos + SAMPLE_WEIGHT * ((double) took - typicalNanos) : (double) took;
    endedNanos = clock.nanos();
    known = true;
  }

  /** Returns the typical recent sync time, at least 1 ms, or 0 if there was no recent sync. */
  public synchronized int typicalMs() {
    known = known && clock.nanos() - endedNanos < MAX_SAMPLE_AGE_NANOS;
    return known ? 1 + (int) Duration.ofNanos((long) typicalNanos).toMillis() : 0;
  }

  /** Whether the last sync was so slow that a member with a faster disk should lead. */
  public boolean isSlow() {
    return lastNanos > SLOW_NANOS;
  }
}

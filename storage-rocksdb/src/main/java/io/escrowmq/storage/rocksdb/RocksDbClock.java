package io.escrowmq.storage.rocksdb;

import io.escrowmq.rocksdb.files.HoldDecision;
import io.escrowmq.spi.storage.TimeSource;

/**
 * Provides the store time, which follows the clock but never decreases. Any thread may read it; one
 * thread advances it.
 */
final class RocksDbClock {

  private final TimeSource time;
  private volatile long lastMs;
  private volatile long expiredBeforeMs;

  RocksDbClock(TimeSource time) {
    this.time = time;
  }

  long nowMs() {
    return Math.max(lastMs, time.nowMs());
  }

  long lastMs() {
    return lastMs;
  }

  void advanceTo(long storeTimeMs) {
    if (lastMs != storeTimeMs) {
      lastMs = storeTimeMs;
    }
  }

  /** Returns whether the decision has expired, although it may still be stored. */
  boolean isExpired(HoldDecision decision) {
    return decision.decidedAtMs() < expiredBeforeMs;
  }

  /** Treats all decisions made before the time as expired. */
  void expireBefore(long timeMs) {
    expiredBeforeMs = timeMs;
  }
}

package io.escrowmq.links;

import io.escrowmq.links.protocol.LinkEndpoint;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Bounds the memory of the batches in progress, because all sites may reconnect at once.
 * Thread-safe.
 */
final class BatchMemoryLimiter {

  private static final long ACQUIRE_TIMEOUT_MS = 10_000;

  /**
   * The number of copies of a batch in memory: compressed bytes, uncompressed bytes, records and
   * admitted messages.
   */
  private static final int COPIES = 4;

  private final int capacityBytes;
  private final Semaphore freeBytes;

  BatchMemoryLimiter(long maxInFlightBytes) {
    this.capacityBytes = Math.clamp(maxInFlightBytes / COPIES, 1, Integer.MAX_VALUE);
    this.freeBytes = new Semaphore(capacityBytes, true);
  }

  <T> T run(int sizeBytes, Supplier<T> work) {
    int permits = Math.min(sizeBytes, capacityBytes);
    if (!tryAcquire(permits)) {
      throw new BrokerException(
          ErrorCode.OVERLOADED, "too many link batches are in progress", "Retry later.");
    }
    try {
      return work.get();
    } finally {
      freeBytes.release(permits);
    }
  }

  private boolean tryAcquire(int permits) {
    try {
      return freeBytes.tryAcquire(permits, ACQUIRE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      throw LinkEndpoint.interrupted(e);
    }
  }
}

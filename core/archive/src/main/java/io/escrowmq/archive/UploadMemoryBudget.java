package io.escrowmq.archive;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Divides the heap for objects in flight among a server's brokers that are uploading. Thread-safe.
 */
public final class UploadMemoryBudget {

  private static final long MAX_BROKER_BYTES = 128 << 20;
  private static final int HEAP_DIVISOR = 6;

  private final long totalBytes;
  private final AtomicInteger rounds = new AtomicInteger();

  UploadMemoryBudget(long totalBytes) {
    this.totalBytes = totalBytes;
  }

  static UploadMemoryBudget ofHeap() {
    return new UploadMemoryBudget(Runtime.getRuntime().maxMemory() / HEAP_DIVISOR);
  }

  void onRoundStarted() {
    rounds.incrementAndGet();
  }

  void onRoundEnded() {
    rounds.decrementAndGet();
  }

  /**
   * Returns the current limit of a running round, including the object that is being compressed.
   */
  long bytesPerRound() {
    return Math.min(MAX_BROKER_BYTES, totalBytes / rounds.get());
  }
}

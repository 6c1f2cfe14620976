package io.escrowmq.broker.streams;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Determines the frontier: a time such that all messages with an earlier store time are already
 * visible. The current time is not a valid frontier, because a message gets its store time before
 * it is durable. Thread-safe; blocks.
 */
final class StoreFrontier {
  /**
   * If the store time is further ahead of the clock than this, the clock is assumed to have been
   * set back. The store time then stays unchanged until the clock has caught up.
   */
  private static final long MAX_STORE_LEAD_MS = 1_000;

  /**
   * A batch that changes nothing, and is written only for its receipt. Its precondition always
   * holds, because no task row has that key.
   */
  private static final WriteBatch BARRIER =
      WriteBatch.of(
          new Mutation.Require(StreamTables.TASKS, Bytes.utf8("/"), Mutation.Require.ABSENT));

  private final Storage storage;
  private final TimeSource time;
  private final ReentrantLock lock = new ReentrantLock();
  private volatile Frontier last = new Frontier(0, Long.MIN_VALUE, Long.MIN_VALUE / 2);

  /** The number of {@link #BARRIER} writes that have been started. */
  private volatile long begun;

  private record Frontier(long number, long timeMs, long steadyMs) {}

  StoreFrontier(Storage storage, TimeSource time) {
    this.storage = storage;
    this.time = time;
  }

  /** Returns a frontier of at most the given age. Concurrent callers share one barrier. */
  long timeMs(int maxAgeMs) {
    Frontier known = last;
    if (time.steadyMs() - known.steadyMs() < maxAgeMs) {
      return known.timeMs();
    }
    long before = begun;
    lock.lock();
    try {
      if (last.number() <= before) {
        last = barrier(begun + 1);
      }
      return last.timeMs();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Determines a new frontier by writing a batch that changes nothing. Once that batch completes,
   * all earlier batches are visible, and later batches get a later store time.
   */
  private Frontier barrier(long number) {
    begun = number;
    long steadyMs = time.steadyMs();
    long submittedMs = time.nowMs();
    long storeMs = StoreWrites.atomic(storage, BARRIER).storeTimeMs();
    // After the clock was set back, all new messages get the same store time. The frontier is then
    // placed just after that time, so that these messages need not wait until the clock has caught
    // up.
    boolean setBack = storeMs - time.nowMs() > MAX_STORE_LEAD_MS;
    return new Frontier(number, setBack ? storeMs + 1 : submittedMs, steadyMs);
  }
}

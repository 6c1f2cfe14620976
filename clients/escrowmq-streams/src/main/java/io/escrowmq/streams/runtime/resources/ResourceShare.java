package io.escrowmq.streams.runtime.resources;

import java.util.function.Supplier;

/** The processor time and memory of one task runner. Used only by the task runner's thread. */
public interface ResourceShare {

  /** The maximum size of the events that a task runner prefetches from one broker. */
  int MAX_FETCH_BYTES = 24 << 20;

  /**
   * Runs a computation while holding a time slice, which is a permit to use one of the shared
   * cores. Blocks until a permit is free.
   */
  default <T> T compute(Supplier<T> computation) {
    return computation.get();
  }

  /**
   * Runs a blocking request to a broker. If the task runner holds a time slice, other task runners
   * can use the core until the request returns.
   */
  default <T> T await(Supplier<T> request) {
    return request.get();
  }

  /** Runs optional work on another thread, or drops the work if no processor is free. */
  default void offload(Runnable work) {
    SpareCoreExecutor.offer(work);
  }

  /** Reports the size of the cached state, and returns the size that the cache may have. */
  long stateLimitBytes(long usedBytes);

  /**
   * Reports whether the task runner has a backlog. Task runners with a backlog get more of the
   * fetch memory.
   */
  default void lagging(boolean lagging) {}

  /**
   * Returns the size of the events that may be prefetched from each of the given number of brokers.
   */
  default int fetchLimitBytes(int brokers) {
    return MAX_FETCH_BYTES;
  }

  /** Releases this task runner's memory, so that other task runners can use it. */
  default void close() {}
}

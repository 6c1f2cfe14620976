package io.escrowmq.streams;

import io.escrowmq.streams.runtime.resources.ResourcePool;

/**
 * A budget of cores and memory for several applications in one JVM; see {@link
 * Streams.Builder#share}. An application processes events only while it holds a time slice, which
 * is a permit to use one core. The application gives the permit back after each batch of events,
 * and while it waits for a broker. Slices are granted in the order of their requests. Thread-safe.
 */
public final class SharedResources {

  final ResourcePool pool;

  /**
   * Observes the time slices, for example to find a function that does not return. Both methods are
   * called on the computing thread, and must return quickly.
   */
  public interface Listener {
    default void sliceStarted(String application) {}

    default void sliceEnded(String application) {}
  }

  /**
   * Creates a budget.
   *
   * @param cores the number of time slices that may run at once
   * @param memoryBytes the approximate heap for cached state, prefetched events and pending commits
   */
  public SharedResources(int cores, long memoryBytes) {
    this(cores, memoryBytes, new Listener() {});
  }

  /** Creates a budget whose time slices are reported to a listener. */
  public SharedResources(int cores, long memoryBytes, Listener listener) {
    if (cores < 1 || memoryBytes < 0) {
      throw new IllegalArgumentException(
          "shared resources need at least 1 core and 0 bytes, not %s and %s"
              .formatted(cores, memoryBytes));
    }
    this.pool = new ResourcePool(cores, memoryBytes, listener::sliceStarted, listener::sliceEnded);
  }
}

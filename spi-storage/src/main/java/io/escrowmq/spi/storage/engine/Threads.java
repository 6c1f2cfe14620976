package io.escrowmq.spi.storage.engine;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Waits for the termination of threads that were asked to stop. Stateless. */
public final class Threads {

  private static final Logger LOG = LoggerFactory.getLogger(Threads.class);
  private static final long TERMINATION_TIMEOUT_SECONDS = 60;

  private Threads() {}

  /** Waits until the thread has terminated, even if the caller is interrupted. */
  public static void awaitEnd(Thread thread) {
    boolean interrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Waits up to one minute for an executor that was shut down.
   *
   * @param description a description of the executor, for the log
   */
  public static void awaitEnd(ExecutorService worker, String description) {
    try {
      if (!worker.awaitTermination(TERMINATION_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        LOG.warn("{} did not stop within {} s", description, TERMINATION_TIMEOUT_SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}

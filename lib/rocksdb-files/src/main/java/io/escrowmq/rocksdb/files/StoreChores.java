package io.escrowmq.rocksdb.files;

import io.escrowmq.spi.storage.engine.Threads;
import java.io.IOException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the periodic background tasks of a store, concurrently with each other. Thread-safe.
 */
public final class StoreChores implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(StoreChores.class);

  private final ScheduledExecutorService worker;

  @FunctionalInterface
  public interface Chore {
    void run() throws IOException;
  }

  /**
   * Creates a scheduler whose threads are named after the engine; at most {@code most} tasks run at once.
   */
  public StoreChores(String engine, int most) {
    worker =
        Executors.newScheduledThreadPool(
            most, Thread.ofPlatform().daemon().name(engine + "-keeper-", 0).factory());
  }

  /**
   * Runs a task periodically. A failure is logged and does not cancel the task.
   * @param pauseMs the delay between the end of one run and the start of the next, in milliseconds; 0 to never run the task
   */
  public void repeat(String what, long pauseMs, Chore chore) {
    if (pauseMs > 0) {
      var _ =
          worker.scheduleWithFixedDelay(
              () -> {
                try {
                  chore.run();
                } catch (IOException e) {
                  LOG.warn("{} failed: {}", what, e.toString());
                } catch (RuntimeException e) {
                  LOG.error("{} failed", what, e);
                }
              },
              pauseMs,
              pauseMs,
              TimeUnit.MILLISECONDS);
    }
  }

  /**
   * Stops the scheduler and waits for the running tasks.
   */
  @Override
  public void close() {
    worker.shutdown();
    Threads.awaitEnd(worker, "housekeeping");
  }
}

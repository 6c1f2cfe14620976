package io.escrowmq.rocksdb.files;

import io.escrowmq.spi.storage.engine.Threads;
import java.io.IOException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What a store does by itself now and then, each chore beside the others. Thread-safe. */
public final class StoreChores implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(StoreChores.class);

  private final ScheduledExecutorService worker;

  @FunctionalInterface
  public interface Chore {
    void run() throws IOException;
  }

  /** Threads without chores, named after the engine: {@code most} chores may run at once. */
  public StoreChores(String engine, int most) {
    worker =
        Executors.newScheduledThreadPool(
            most, Thread.ofPlatform().daemon().name(engine + "-keeper-", 0).factory());
  }

  /**
   * Does something again and again; a failure is logged and does not end it.
   *
   * @param pauseMs from its end to its next beginning, milliseconds; 0 for never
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

  /** Stops and waits for what is running. */
  @Override
  public void close() {
    worker.shutdown();
    Threads.awaitEnd(worker, "housekeeping");
  }
}

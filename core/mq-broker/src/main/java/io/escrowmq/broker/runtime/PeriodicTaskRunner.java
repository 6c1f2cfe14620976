package io.escrowmq.broker.runtime;

import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs periodic background tasks, such as expiring inactive clients and deleting old messages. */
public final class PeriodicTaskRunner implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(PeriodicTaskRunner.class);

  private final BrokerRuntime runtime;
  private final BrokerCounters counters;
  private final long scanMs;
  private volatile boolean closed;

  /**
   * Creates a runner.
   *
   * @param scanMs the period of {@link #everyScan}
   */
  public PeriodicTaskRunner(BrokerRuntime runtime, BrokerCounters counters, long scanMs) {
    this.runtime = runtime;
    this.counters = counters;
    this.scanMs = scanMs;
  }

  @Override
  public void close() {
    closed = true;
  }

  /**
   * Runs the task periodically. A failed task runs again in the next period. The task may block.
   */
  public void every(long periodMs, String description, Runnable task) {
    scheduleNext(periodMs, description, task, new AtomicBoolean());
  }

  /** Like {@link #every}, at the configured interval of the scan for inactive clients. */
  public void everyScan(String description, Runnable task) {
    every(scanMs, description, task);
  }

  /** Like {@link #every}, but first runs the task on the calling thread. */
  public void nowAndEvery(long periodMs, String description, Runnable task) {
    AtomicBoolean failing = new AtomicBoolean();
    run(description, task, failing);
    scheduleNext(periodMs, description, task, failing);
  }

  private void scheduleNext(
      long periodMs, String description, Runnable task, AtomicBoolean failing) {
    runtime.blockingAfterAbout(
        periodMs,
        () -> {
          if (closed) {
            return;
          }
          run(description, task, failing);
          scheduleNext(periodMs, description, task, failing);
        });
  }

  private void run(String description, Runnable task, AtomicBoolean failing) {
    try {
      task.run();
      if (failing.compareAndSet(true, false)) {
        LOG.info("{} succeeded again", description);
      }
    } catch (RuntimeException e) {
      counters.backgroundErrors.increment();
      if (failing.compareAndSet(false, true)) {
        BrokerExceptions.logRetry(LOG, description, e);
      }
    }
  }
}

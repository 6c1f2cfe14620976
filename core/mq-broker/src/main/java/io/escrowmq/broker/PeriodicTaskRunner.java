package io.escrowmq.broker;

import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.BrokerRuntime;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs periodic background tasks, such as expiring inactive clients and deleting old messages. */
final class PeriodicTaskRunner implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(PeriodicTaskRunner.class);

  private final BrokerRuntime runtime;
  private final BrokerCounters counters;
  private volatile boolean closed;

  PeriodicTaskRunner(BrokerRuntime runtime, BrokerCounters counters) {
    this.runtime = runtime;
    this.counters = counters;
  }

  @Override
  public void close() {
    closed = true;
  }

  /**
   * Runs the task periodically. A failed task runs again in the next period. The task may block.
   */
  void every(long periodMs, String description, Runnable task) {
    scheduleNext(periodMs, description, task, new AtomicBoolean());
  }

  /** Like {@link #every}, but first runs the task on the calling thread. */
  void nowAndEvery(long periodMs, String description, Runnable task) {
    AtomicBoolean failing = new AtomicBoolean();
    run(description, task, failing);
    scheduleNext(periodMs, description, task, failing);
  }

  private void scheduleNext(
      long periodMs, String description, Runnable task, AtomicBoolean failing) {
    runtime.blockingAfter(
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

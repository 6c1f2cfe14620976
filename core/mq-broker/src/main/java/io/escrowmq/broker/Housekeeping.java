package io.escrowmq.broker;

import io.escrowmq.broker.runtime.Background;
import io.escrowmq.broker.runtime.Counters;
import io.escrowmq.broker.runtime.Failures;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs periodic background tasks, such as expiring inactive clients and deleting old messages.
 */
final class Housekeeping implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Housekeeping.class);

  private final Background background;
  private final Counters counters;
  private volatile boolean closed;

  Housekeeping(Background background, Counters counters) {
    this.background = background;
    this.counters = counters;
  }

  @Override
  public void close() {
    closed = true;
  }

  /**
   * Runs the task periodically. A failed task runs again in the next period. The task may block.
   */
  void every(long periodMs, String what, Runnable task) {
    next(periodMs, what, task, new AtomicBoolean());
  }

  private void next(long periodMs, String what, Runnable task, AtomicBoolean failing) {
    background.blockingAfter(
        periodMs,
        () -> {
          if (closed) {
            return;
          }
          run(what, task, failing);
          next(periodMs, what, task, failing);
        });
  }

  private void run(String what, Runnable task, AtomicBoolean failing) {
    try {
      task.run();
      if (failing.compareAndSet(true, false)) {
        LOG.info("{} succeeded again", what);
      }
    } catch (RuntimeException e) {
      counters.backgroundErrors.increment();
      if (failing.compareAndSet(false, true)) {
        Failures.sayAgain(LOG, what, e);
      }
    }
  }
}

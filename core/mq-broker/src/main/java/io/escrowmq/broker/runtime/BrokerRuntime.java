package io.escrowmq.broker.runtime;

import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.TimeSource;
import java.util.concurrent.Executor;

/**
 * The clock and threads that the broker's features use.
 *
 * @param time the only clock
 * @param scheduler runs delayed tasks, which must not block
 * @param workers runs tasks that may block, each on its own virtual thread
 */
public record BrokerRuntime(TimeSource time, DelayScheduler scheduler, Executor workers) {

  /** Runs a blocking task after the delay. */
  public Registration blockingAfter(long delayMs, Runnable task) {
    return scheduler.after(delayMs, () -> workers.execute(task));
  }
}

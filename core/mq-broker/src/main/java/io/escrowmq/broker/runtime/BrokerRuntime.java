package io.escrowmq.broker.runtime;

import io.escrowmq.spi.protocol.tracing.SpanRecorder;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.TimeSource;
import java.util.concurrent.Executor;

/**
 * The clock and threads that the broker's features use.
 *
 * @param time the source of all wall-clock and monotonic time in the broker
 * @param scheduler runs delayed tasks, which must not block
 * @param workers runs tasks that may block, each on its own virtual thread
 * @param spans receives the spans of traced messages
 * @param peers the other shards of the cluster
 */
public record BrokerRuntime(
    TimeSource time,
    DelayScheduler scheduler,
    Executor workers,
    SpanRecorder spans,
    PeerShards peers) {

  /** Creates the runtime of a single server that records no spans. */
  public BrokerRuntime(TimeSource time, DelayScheduler scheduler, Executor workers) {
    this(time, scheduler, workers, SpanRecorder.NONE, PeerShards.none());
  }

  /** Runs a blocking task after the delay. */
  public Registration blockingAfter(long delayMs, Runnable task) {
    return scheduler.after(delayMs, () -> workers.execute(task));
  }

  /** Like {@link #blockingAfter}, with the tolerance of {@link DelayScheduler#afterAbout}. */
  public Registration blockingAfterAbout(long delayMs, Runnable task) {
    return scheduler.afterAbout(delayMs, () -> workers.execute(task));
  }
}

package io.escrowmq.broker.runtime;

import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.TimeSource;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The scheduler of a running broker: one platform thread that sleeps until the next task. */
public final class ThreadScheduler implements DelayScheduler {

  private static final Logger LOG = LoggerFactory.getLogger(ThreadScheduler.class);
  private static final Registration NOTHING = () -> {};

  /**
   * Periodic tasks run at multiples of this time, in all shards of a server together. Waking a
   * thread costs more than most of these tasks.
   */
  private static final long TICK_MS = 200;

  private final ScheduledThreadPoolExecutor executor;

  public ThreadScheduler() {
    executor =
        new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().daemon().name("broker-timer").factory());
    executor.setRemoveOnCancelPolicy(true);
    executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  @Override
  public Registration after(long delayMs, Runnable task) {
    if (executor.isShutdown()) {
      return NOTHING;
    }
    ScheduledFuture<?> scheduled =
        executor.schedule(() -> run(task), Math.max(0, delayMs), TimeUnit.MILLISECONDS);
    return () -> scheduled.cancel(false);
  }

  @Override
  public Registration afterAbout(long delayMs, Runnable task) {
    long nowMs = TimeUnit.NANOSECONDS.toMillis(TimeSource.system().nanos());
    return after(untilNearestTickMs(nowMs, delayMs), task);
  }

  /** Returns the delay, moved to the nearest tick. A delay below one tick stays exact. */
  static long untilNearestTickMs(long nowMs, long delayMs) {
    if (delayMs < TICK_MS) {
      return delayMs;
    }
    long afterTickMs = Math.floorMod(nowMs + delayMs, TICK_MS);
    return afterTickMs <= TICK_MS / 2 ? delayMs - afterTickMs : delayMs + (TICK_MS - afterTickMs);
  }

  @Override
  public void close() {
    executor.shutdownNow();
  }

  private static void run(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException e) {
      LOG.error("a scheduled task failed; the scheduler continues", e);
    }
  }
}

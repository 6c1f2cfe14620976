package io.escrowmq.server.testing;

import io.escrowmq.broker.runtime.DelayScheduler;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.TimeSource;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A scheduler whose clock can jump forward. The code that advances the clock must call {@link
 * #runDueTasks}. Thread-safe.
 */
final class MovableTimer implements DelayScheduler {

  private static final Logger LOG = LoggerFactory.getLogger(MovableTimer.class);

  private record Task(long dueNanos, long order, Runnable action) {}

  private final TimeSource time;
  private final PriorityQueue<Task> tasks;
  private long nextSequence;
  private boolean closed;

  MovableTimer(TimeSource time) {
    this.time = time;
    long originNanos = time.nanos();
    this.tasks =
        new PriorityQueue<>(
            Comparator.comparingLong((Task task) -> task.dueNanos() - originNanos)
                .thenComparingLong(Task::order));
    Thread.ofPlatform().daemon().name("test-timer").start(this::work);
  }

  @Override
  public synchronized Registration after(long delayMs, Runnable action) {
    long due = time.nanos() + TimeUnit.MILLISECONDS.toNanos(Math.max(0, delayMs));
    Task task = new Task(due, nextSequence++, action);
    tasks.add(task);
    notifyAll();
    return () -> cancel(task);
  }

  /** Wakes the timer thread to run the tasks that became due when the clock was advanced. */
  synchronized void runDueTasks() {
    notifyAll();
  }

  @Override
  public synchronized void close() {
    closed = true;
    tasks.clear();
    notifyAll();
  }

  private synchronized void cancel(Task task) {
    tasks.remove(task);
  }

  private void work() {
    try {
      for (Task task = next(); task != null; task = next()) {
        run(task);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void run(Task task) {
    try {
      task.action().run();
    } catch (RuntimeException e) {
      LOG.error("a scheduled task failed; the timer continues", e);
    }
  }

  /** Waits until the next task is due and returns it. Returns null once the timer is closed. */
  private synchronized @Nullable Task next() throws InterruptedException {
    while (!closed) {
      Task first = tasks.peek();
      long leftNanos = first == null ? Long.MAX_VALUE : first.dueNanos() - time.nanos();
      if (leftNanos <= 0) {
        return tasks.poll();
      }
      TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
    }
    return null;
  }
}

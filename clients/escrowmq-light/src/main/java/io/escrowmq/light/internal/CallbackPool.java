package io.escrowmq.light.internal;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;

/**
 * Completes the futures returned to the application, whose callbacks may block. The futures of one
 * response share one task, because handing each future to a thread costs more than sending its
 * message. Further threads join a task that is slow, so that a blocked callback does not hold up
 * the others. Thread-safe.
 */
public final class CallbackPool {

  /** The interval between checks for slow tasks. */
  public static final long CHECK_INTERVAL_MS = 10;

  private static final int THREADS = 4;

  private final ThreadPoolExecutor threads;
  private final Executor delayed;
  private final AtomicInteger backlog = new AtomicInteger();
  private final Set<SharedTask> running = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean checkScheduled = new AtomicBoolean();

  /**
   * Creates the pool without starting a thread.
   *
   * @param delayed runs a task after {@link #CHECK_INTERVAL_MS}, or never if the client is closed
   */
  public CallbackPool(ThreadFactory threadFactory, Executor delayed) {
    this.delayed = delayed;
    this.threads =
        new ThreadPoolExecutor(
            THREADS,
            THREADS,
            1,
            TimeUnit.MINUTES,
            new LinkedBlockingQueue<>(), // callers bound the backlog
            threadFactory,
            (task, closed) -> task.run());
    threads.allowCoreThreadTimeOut(true);
  }

  /** Returns the number of completions whose task has not started. */
  public int backlog() {
    return backlog.get();
  }

  /** Calls {@code completion}, which must not throw, once for each index below {@code count}. */
  public void execute(int count, IntConsumer completion) {
    backlog.addAndGet(count);
    threads.execute(() -> {
      backlog.addAndGet(-count);
      if (count == 1) {
        completion.accept(0);
        return;
      }
      SharedTask task = new SharedTask(count, completion);
      running.add(task);
      scheduleCheck();
      task.run();
    });
  }

  private void scheduleCheck() {
    if (!checkScheduled.get() && checkScheduled.compareAndSet(false, true)) {
      delayed.execute(this::check);
    }
  }

  private void check() {
    checkScheduled.set(false);
    for (SharedTask task : running) {
      if (task.wasChecked) {
        share(task);
      }
      task.wasChecked = true;
    }
    if (!running.isEmpty()) {
      scheduleCheck();
    }
  }

  private void share(SharedTask task) {
    if (running.remove(task)) {
      // Not execute(), which runs the task on the timer thread if the pool has been shut down.
      for (int i = 1; i < THREADS; i++) {
        threads.getQueue().add(task);
        threads.prestartCoreThread();
      }
    }
  }

  /** Lets the threads end after the submitted tasks. Later tasks run on the calling thread. */
  public void shutdown() {
    running.forEach(this::share);
    threads.shutdown();
  }

  /** Waits for the submitted tasks after {@link #shutdown}. */
  public void awaitTermination(long timeoutNanos) throws InterruptedException {
    threads.awaitTermination(timeoutNanos, TimeUnit.NANOSECONDS);
  }

  /** Completions that any number of threads work off together. */
  private final class SharedTask implements Runnable {
    private final int count;
    private final IntConsumer completion;
    private final AtomicInteger next = new AtomicInteger();

    /** Used only by the timer thread. */
    private boolean wasChecked;

    SharedTask(int count, IntConsumer completion) {
      this.count = count;
      this.completion = completion;
    }

    @Override
    public void run() {
      for (int i = next.getAndIncrement(); i < count; i = next.getAndIncrement()) {
        completion.accept(i);
      }
      running.remove(this);
    }
  }
}

package io.escrowmq.light.internal;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;

/**
 * Completes the futures returned to the application, whose callbacks may block. One task completes
 * all futures of a response, because a task per future would cost more than sending the message. If
 * that task is slow, the pool's other threads help to complete its futures, so that a blocked
 * callback does not delay the remaining callbacks. If the task still makes no progress, temporary
 * threads help too. Thread-safe.
 */
public final class CallbackPool {

  /** The interval between checks for slow tasks. */
  public static final long CHECK_INTERVAL_MS = 10;

  private static final int THREADS = 4;
  private static final int MAX_TEMPORARY_THREADS = 16;

  /**
   * The maximum number of extra threads that replace threads blocked on a {@code
   * CompletableFuture}. A callback may wait for the future of a later send, which only this pool
   * can complete.
   */
  private static final int MAX_WAITING_THREADS = 1_024;

  private final ThreadFactory threadFactory;
  private final Semaphore temporaryThreads = new Semaphore(MAX_TEMPORARY_THREADS);
  private final ForkJoinPool threads;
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
    this.threadFactory = threadFactory;
    this.delayed = delayed;
    this.threads =
        new ForkJoinPool(
            THREADS,
            CallbackThread::new,
            null,
            true,
            THREADS,
            THREADS + MAX_WAITING_THREADS,
            1,
            saturated -> true,
            1,
            TimeUnit.MINUTES);
  }

  /** Returns the number of futures that wait for a pool thread to complete them. */
  public int backlog() {
    return backlog.get();
  }

  /** Whether the backlog shrinks only while the calling thread runs. */
  public static boolean isPoolThread() {
    return Thread.currentThread() instanceof CallbackThread;
  }

  /** Calls {@code completion}, which must not throw, once for each index below {@code count}. */
  public void execute(int count, IntConsumer completion) {
    backlog.addAndGet(count);
    submit(() -> {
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

  private void submit(Runnable task) {
    try {
      threads.execute(task);
    } catch (RejectedExecutionException closed) {
      task.run();
    }
  }

  private void scheduleCheck() {
    if (!checkScheduled.get() && checkScheduled.compareAndSet(false, true)) {
      delayed.execute(this::check);
    }
  }

  private void check() {
    checkScheduled.set(false);
    running.removeIf(task -> task.next.get() >= task.count); // nothing is left to share
    for (SharedTask task : running) {
      int next = task.next.get();
      if (task.nextAtLastCheck >= 0 && !task.isShared) {
        task.isShared = true;
        share(task);
      } else if (next == task.nextAtLastCheck) {
        runOnTemporaryThread(task);
      }
      task.nextAtLastCheck = next;
    }
    if (!running.isEmpty()) {
      scheduleCheck();
    }
  }

  private void share(SharedTask task) {
    try {
      for (int i = 1; i < THREADS; i++) {
        threads.execute(task);
      }
    } catch (RejectedExecutionException closed) {
      runOnTemporaryThread(task);
    }
  }

  /**
   * Continues a task on a new thread, unless the limit of temporary threads is reached. This
   * prevents a deadlock when all pool threads are in callbacks that wait for later futures of their
   * own tasks.
   */
  private void runOnTemporaryThread(SharedTask task) {
    if (temporaryThreads.tryAcquire()) {
      Runnable work =
          () -> {
            try {
              task.run();
            } finally {
              temporaryThreads.release();
            }
          };
      threadFactory.newThread(work).start();
    }
  }

  /** Lets the threads end after the submitted tasks. Later tasks run on the calling thread. */
  public void shutdown() {
    running.forEach(this::runOnTemporaryThread); // check() stops once the client is closed
    threads.shutdown();
  }

  /** Waits for the submitted tasks after {@link #shutdown}. */
  public void awaitTermination(long timeoutNanos) throws InterruptedException {
    long deadlineNanos = ClientClock.SYSTEM.nanos() + timeoutNanos;
    threads.awaitTermination(timeoutNanos, TimeUnit.NANOSECONDS);
    long leftNanos = deadlineNanos - ClientClock.SYSTEM.nanos();
    if (temporaryThreads.tryAcquire(MAX_TEMPORARY_THREADS, leftNanos, TimeUnit.NANOSECONDS)) {
      temporaryThreads.release(MAX_TEMPORARY_THREADS);
    }
  }

  /** Unlike the JDK's default worker, keeps the context class loader of the application. */
  private static final class CallbackThread extends ForkJoinWorkerThread {
    CallbackThread(ForkJoinPool pool) {
      super(pool);
      setName("escrowmq-callback");
    }
  }

  /**
   * The completions of one {@link #execute} call. Several threads may run the task at once, and
   * each completion runs only once.
   */
  private final class SharedTask implements Runnable {
    private final int count;
    private final IntConsumer completion;
    private final AtomicInteger next = new AtomicInteger();

    /**
     * The value of {@code next} at the last check for slow tasks, or -1 before the first check.
     * Used only by the timer thread.
     */
    private int nextAtLastCheck = -1;

    /** Used only by the timer thread. */
    private boolean isShared;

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

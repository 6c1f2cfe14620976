package io.escrowmq.simulation.threads;

import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/**
 * Runs virtual threads one at a time on the calling thread, in an order that a seed chooses. A
 * thread runs until it blocks, and the clock advances only when all threads are blocked. The code
 * under test therefore keeps its real locks and futures, and its races are repeatable.
 */
public final class SeededScheduler {
  /** Limits the slices between two ticks of the clock, which only a busy loop can exceed. */
  private static final int MAX_SLICES_PER_TICK = 200_000;

  private static final long RELEASE_TIMEOUT_MS = 10_000;

  private final Random random;
  private final ManualTimeSource clock = new ManualTimeSource();
  private final Queue<Slice> submitted = new ConcurrentLinkedQueue<>();

  /** The submissions of the JVM's own threads, whose timing must not affect the order. */
  private final Queue<Slice> unblocked = new ConcurrentLinkedQueue<>();

  private final Thread carrier = Thread.currentThread();
  private final List<Slice> runnable = new ArrayList<>();
  private final List<Slice> killed = new ArrayList<>();
  private final Set<Thread> blockedOnMonitors = new HashSet<>();
  private final Queue<Timer> timers =
      new PriorityQueue<>(Comparator.comparingLong(Timer::atMs).thenComparingLong(Timer::id));
  private final List<BooleanSupplier> polls = new ArrayList<>();
  private final CompletableFuture<Void> result = new CompletableFuture<>();
  private long lastId;

  private record Timer(long atMs, long id, Runnable action) {}

  /** A thread's work until it blocks again. */
  private record Slice(Task task, Runnable continuation) {}

  private final class Task implements Executor {
    private final long id = ++lastId;
    private final SimulatedProcess process;
    private final Thread thread;

    Task(SimulatedProcess process, String name, Runnable body) {
      this.process = process;
      this.thread =
          VirtualThreads.on(this)
              .name(name)
              .uncaughtExceptionHandler((_, failure) -> fail(failure))
              .unstarted(body);
    }

    @Override
    public void execute(Runnable continuation) {
      Thread caller = Thread.currentThread();
      (caller.isVirtual() || caller.equals(carrier) ? submitted : unblocked)
          .add(new Slice(this, continuation));
    }
  }

  public SeededScheduler(long seed) {
    this.random = new Random(new SplittableRandom(seed).nextLong());
  }

  public Random random() {
    return random;
  }

  public TimeSource clock() {
    return clock;
  }

  /** Runs all threads until {@code main} ends, and throws the first failure of any thread. */
  public void run(SimulatedProcess process, Runnable main) {
    start(
        process,
        "main",
        () -> {
          main.run();
          result.complete(null);
        });
    runWhile(() -> !result.isDone());
    if (result.isCompletedExceptionally() && result.exceptionNow() instanceof Error failure) {
      throw failure;
    }
    result.join();
    // The JVM never frees a thread that is blocked on a monitor, so killed threads must release
    // theirs.
    submitted.addAll(killed);
    long endMs = clock.steadyMs() + RELEASE_TIMEOUT_MS;
    runWhile(() -> !blockedOnMonitors.isEmpty() && clock.steadyMs() < endMs);
  }

  private void runWhile(BooleanSupplier condition) {
    int slices = 0;
    while (condition.getAsBoolean()) {
      collectSubmitted();
      if (!runnable.isEmpty()) {
        Slice next = runnable.remove(random.nextInt(runnable.size()));
        if (++slices > MAX_SLICES_PER_TICK) {
          Error busy =
              new AssertionError(
                  "a thread retries without waiting: " + next.task().thread.getName());
          busy.setStackTrace(next.task().thread.getStackTrace());
          throw busy;
        }
        runSlice(next);
      } else if (!polls.removeIf(BooleanSupplier::getAsBoolean) && fireNextTimers()) {
        slices = 0;
      }
    }
  }

  private void fail(Throwable failure) {
    result.completeExceptionally(failure);
  }

  /** Runs an action that does not block, outside any process. */
  public void after(long delayMs, Runnable action) {
    timers.add(
        new Timer(clock.steadyMs() + Math.clamp(delayMs, 0, Long.MAX_VALUE / 2), ++lastId, action));
  }

  /**
   * Repeats a check that does not block whenever all threads are blocked, until it returns true.
   */
  void poll(BooleanSupplier check) {
    polls.add(check);
  }

  Thread start(SimulatedProcess process, String name, Runnable body) {
    Thread thread = new Task(process, name, body).thread;
    thread.start();
    return thread;
  }

  private void collectSubmitted() {
    moveAll(submitted);
    if (runnable.isEmpty() && !blockedOnMonitors.isEmpty()) {
      VirtualThreads.awaitUnblocker();
    }
    if (runnable.isEmpty()) {
      unblocked.forEach(it -> blockedOnMonitors.remove(it.task().thread));
      moveAll(unblocked);
      runnable.sort(Comparator.comparingLong(it -> it.task().id));
    }
  }

  private void moveAll(Queue<Slice> slices) {
    while (!slices.isEmpty()) {
      runnable.add(slices.remove());
    }
  }

  private void runSlice(Slice slice) {
    Task task = slice.task();
    if (task.process.isPaused()) {
      after(task.process.remainingPauseMs(), () -> submitted.add(slice));
    } else if (!task.process.isAlive() && !result.isDone()) {
      killed.add(slice);
    } else {
      slice.continuation().run();
      if (task.thread.getState() == Thread.State.BLOCKED) {
        blockedOnMonitors.add(task.thread);
      }
    }
  }

  /** Returns whether time has passed. */
  private boolean fireNextTimers() {
    long elapsedMs = timers.element().atMs() - clock.steadyMs();
    clock.advanceMs(elapsedMs);
    while (!timers.isEmpty() && timers.element().atMs() <= clock.steadyMs()) {
      timers.remove().action().run();
    }
    return elapsedMs > 0;
  }
}

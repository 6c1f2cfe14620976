package io.escrowmq.benchmarks.harness;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * A load generator whose threads repeat one operation for a fixed duration.
 *
 * @param length the duration of a measurement
 * @param perSecond the total rate of all threads, or 0 for unlimited
 */
public record ClientLoad(Duration length, double perSecond) {

  /** Creates a load without a rate limit. */
  public ClientLoad(Duration length) {
    this(length, 0);
  }

  /**
   * Returns a copy that performs {@code times} operations per second. Latency is then measured from
   * each operation's scheduled start, even if the operation starts late.
   */
  public ClientLoad paced(double times) {
    return new ClientLoad(length, times);
  }

  public boolean isPaced() {
    return perSecond > 0;
  }

  /** The operation that each thread repeats. */
  @FunctionalInterface
  public interface Operation {
    /** Performs one operation and returns the number of messages that were acknowledged. */
    int perform() throws Exception;
  }

  /** Waits until {@link System#nanoTime} reaches the given value. */
  public static void awaitDue(long due) {
    for (long left = due - System.nanoTime(); left > 0; left = due - System.nanoTime()) {
      LockSupport.parkNanos(left);
    }
  }

  public LoadResult measure(int threads, Operation operation) throws Exception {
    return measure(Thread.ofPlatform().daemon(), threads, operation);
  }

  /** Measures the operation on threads created by the given builder. */
  public LoadResult measure(Thread.Builder kind, int threads, Operation operation)
      throws Exception {
    Histogram latency = new ConcurrentHistogram(3);
    AtomicLong messages = new AtomicLong();
    long start = System.nanoTime();
    long end = start + length.toNanos();
    long interval = isPaced() ? (long) (threads * 1e9 / perSecond) : 0;
    inThreads(
        kind,
        threads,
        (thread, shouldContinue) -> {
          long due = isPaced() ? start + thread * interval / threads : System.nanoTime();
          while (due < end && shouldContinue.getAsBoolean()) {
            awaitDue(due);
            messages.addAndGet(operation.perform());
            long after = System.nanoTime();
            latency.recordValue(after - due);
            due = isPaced() ? due + interval : after;
          }
        });
    long nanos = System.nanoTime() - start;
    return new LoadResult(
        messages.get(), messages.get() * OfficialProducers.BODY_BYTES, nanos, latency);
  }

  /** The work of one of several threads. It should continue only while no thread has failed. */
  @FunctionalInterface
  public interface Work {
    void perform(int thread, BooleanSupplier shouldContinue) throws Exception;
  }

  /**
   * Runs the work on the given number of threads and waits for all of them. Rethrows the first
   * failure.
   */
  public static void inThreads(int number, Work work) throws Exception {
    inThreads(Thread.ofPlatform().daemon(), number, work);
  }

  private static void inThreads(Thread.Builder kind, int number, Work work) throws Exception {
    Queue<Exception> failures = new ConcurrentLinkedQueue<>();
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < number; i++) {
      int thread = i;
      threads.add(
          kind.start(() -> {
            try {
              work.perform(thread, failures::isEmpty);
            } catch (Exception e) {
              failures.add(e);
            }
          }));
    }
    for (Thread thread : threads) {
      thread.join();
    }
    Exception failure = failures.peek();
    if (failure != null) {
      throw failure;
    }
  }
}

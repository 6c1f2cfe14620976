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
 * Threads that repeat one operation for a time.
 *
 * @param length of a measurement
 * @param perSecond how often all of them together do it; 0 for as often as they can
 */
public record ClientLoad(Duration length, double perSecond) {

  /** As often as they can. */
  public ClientLoad(Duration length) {
    this(length, 0);
  }

  /** The same so many times a second; what is late counts from when it was due. */
  public ClientLoad paced(double times) {
    return new ClientLoad(length, times);
  }

  public boolean isPaced() {
    return perSecond > 0;
  }

  /** What each thread repeats. */
  @FunctionalInterface
  public interface Operation {
    /** Performs one operation; returns how many messages it acknowledged. */
    int perform() throws Exception;
  }

  /** Waits until {@link System#nanoTime} is so late. */
  public static void awaitDue(long due) {
    for (long left = due - System.nanoTime(); left > 0; left = due - System.nanoTime()) {
      LockSupport.parkNanos(left);
    }
  }

  public Measurement measure(int threads, Operation operation) throws Exception {
    return measure(Thread.ofPlatform().daemon(), threads, operation);
  }

  /** The same on threads of another kind. */
  public Measurement measure(Thread.Builder kind, int threads, Operation operation)
      throws Exception {
    Histogram latency = new ConcurrentHistogram(3);
    AtomicLong messages = new AtomicLong();
    long start = System.nanoTime();
    long end = start + length.toNanos();
    long interval = isPaced() ? (long) (threads * 1e9 / perSecond) : 0;
    inThreads(
        kind,
        threads,
        (thread, goesOn) -> {
          long due = isPaced() ? start + thread * interval / threads : System.nanoTime();
          while (due < end && goesOn.getAsBoolean()) {
            awaitDue(due);
            messages.addAndGet(operation.perform());
            long after = System.nanoTime();
            latency.recordValue(after - due);
            due = isPaced() ? due + interval : after;
          }
        });
    long nanos = System.nanoTime() - start;
    return new Measurement(
        messages.get(), messages.get() * OfficialProducers.BODY_BYTES, nanos, latency);
  }

  /** What each of several threads does, as long as none of them has failed. */
  @FunctionalInterface
  public interface Work {
    void perform(int thread, BooleanSupplier goesOn) throws Exception;
  }

  /** Returns when all threads have ended; throws what the first one of them threw. */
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

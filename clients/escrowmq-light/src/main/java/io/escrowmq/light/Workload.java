package io.escrowmq.light;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * How many messages a subscription asks for: as many as its listener finishes in a second. More
 * would be withheld from other clients; fewer cost the broker a write for each handful.
 * Thread-safe; its figures are estimates.
 */
final class Workload {

  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** One full answer is worked on while the next one comes. */
  private static final int MOST_HELD = 2 * Listening.MOST_AT_ONCE;

  private static final int MOST_HELD_BYTES = 32 << 20;

  /** A new time counts for one in so many. */
  private static final int INERTIA = 8;

  private final boolean ordered;
  private final int threads;
  private final int batch;
  private final AtomicInteger messages = new AtomicInteger();
  private final AtomicInteger jobs = new AtomicInteger();

  /** For one message; 0 before the first. */
  private volatile long meanNanos;

  private volatile int meanBytes = 1;

  Workload(Listening listening, int batch) {
    this.ordered = listening.isOrdered();
    this.threads = listening.threads();
    this.batch = batch;
  }

  /** How many to ask for now; 0 for none. */
  int wanted() {
    long mean = meanNanos;
    long perThread = mean == 0 ? 0 : SECOND_NANOS / mean;
    long fitting = Math.min(MOST_HELD, MOST_HELD_BYTES / meanBytes);
    if (ordered) { // one thread works on all that a queue gives
      long one = Math.max(batch, Math.min(perThread, fitting));
      return jobs.get() < threads ? (int) Math.min(one, Listening.MOST_AT_ONCE) : 0;
    }
    int busy = threads * batch;
    int target = (int) Math.max(busy, Math.min(perThread * threads, fitting));
    int held = messages.get();
    return held > Math.max(busy - batch, target / 2)
        ? 0
        : Math.min(target - held, Listening.MOST_AT_ONCE);
  }

  void popped(int count, int bytes) {
    meanBytes = Math.max(1, bytes / count);
  }

  /** A job waits for a thread. */
  void queued(int count) {
    messages.addAndGet(count);
    jobs.incrementAndGet();
  }

  /** It has ended, or pauses: a queue that is stuck must not hold up the others. */
  void left(int count) {
    messages.addAndGet(-count);
    jobs.decrementAndGet();
  }

  void handled(int count, long nanos) {
    long mean = meanNanos;
    long each = Math.max(1, nanos / count);
    meanNanos = mean == 0 ? each : mean + (each - mean) / INERTIA;
  }
}

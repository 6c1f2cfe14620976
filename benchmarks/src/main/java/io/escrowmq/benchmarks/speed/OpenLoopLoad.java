package io.escrowmq.benchmarks.speed;

import io.escrowmq.benchmarks.speed.shared.MessageSender;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.HdrHistogram.AtomicHistogram;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Sends at a fixed rate, whether or not the server keeps up. Latency is measured from each
 * message's scheduled send time, so a stall also counts for every message that the stall delays.
 * Each instance runs once.
 */
final class OpenLoopLoad {

  private static final long MAX_LATENCY_NANOS = TimeUnit.MINUTES.toNanos(2);

  /**
   * The load stops early if sending falls this far behind its schedule, which shows that the server
   * is overloaded.
   */
  private static final long MAX_LAG_NANOS = TimeUnit.SECONDS.toNanos(3);

  private static final int MAX_IN_FLIGHT_MESSAGES = 1 << 18;
  private static final int MAX_BURST_MESSAGES = 64;
  private static final long RETRY_INTERVAL_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

  private final MessageSender sender;
  private final LongSupplier nanoClock;
  private final LongConsumer sleeper;
  private final Histogram latencies = new AtomicHistogram(MAX_LATENCY_NANOS, 3);
  private final AtomicReference<@Nullable Throwable> firstFailure = new AtomicReference<>();
  private final IntervalLog sends = new IntervalLog();
  private long sent;

  /** Creates a load on the system clock. */
  OpenLoopLoad(MessageSender sender) {
    this(sender, System::nanoTime, LockSupport::parkNanos);
  }

  /**
   * Creates a load on the given clock.
   *
   * @param sleeper suspends the calling thread for a number of nanoseconds
   */
  OpenLoopLoad(MessageSender sender, LongSupplier nanoClock, LongConsumer sleeper) {
    this.sender = sender;
    this.nanoClock = nanoClock;
    this.sleeper = sleeper;
  }

  /**
   * Sends until {@code maxMessages} are sent or {@code finished} is true, and waits for all
   * acknowledgements.
   *
   * @param rate messages per second
   * @return the latencies in nanoseconds, one for each acknowledged message
   */
  Histogram run(double rate, long maxMessages, BooleanSupplier finished)
      throws ExecutionException, TimeoutException {
    double intervalNanos = 1e9 / rate;
    long startNanos = nanoClock.getAsLong();
    while (sent < maxMessages && !finished.getAsBoolean()) {
      long nowNanos = nanoClock.getAsLong();
      long aheadNanos = startNanos + (long) (sent * intervalNanos) - nowNanos;
      if (aheadNanos > 0) {
        pause(aheadNanos);
      } else if (-aheadNanos > MAX_LAG_NANOS) {
        break;
      } else {
        long due = 1 + (long) (-aheadNanos / intervalNanos);
        sendBurst(
            startNanos,
            intervalNanos,
            Math.min(maxMessages, sent + Math.min(due, MAX_BURST_MESSAGES)));
      }
    }
    awaitAcknowledgements();
    Histogram result = new Histogram(3);
    result.add(latencies);
    return result;
  }

  /** Returns the interval from each message's scheduled send time to its acknowledgement. */
  List<Interval> sends() {
    return sends.finish();
  }

  /**
   * Sends until {@code untilCount} messages have been sent in total. If the client has no capacity,
   * pauses briefly and returns.
   */
  private void sendBurst(long startNanos, double intervalNanos, long untilCount)
      throws ExecutionException {
    while (sent < untilCount) {
      if (!trySend(startNanos + (long) (sent * intervalNanos))) {
        pause(RETRY_INTERVAL_NANOS);
        return;
      }
      sent++;
    }
  }

  private boolean trySend(long dueNanos) {
    return sent - latencies.getTotalCount() < MAX_IN_FLIGHT_MESSAGES
        && sender.trySend(failure -> complete(dueNanos, failure));
  }

  private void complete(long dueNanos, @Nullable Throwable failure) {
    if (failure == null) {
      long nowNanos = nanoClock.getAsLong();
      sends.add(dueNanos, nowNanos);
      latencies.recordValue(Math.min(MAX_LATENCY_NANOS, nowNanos - dueNanos));
    } else {
      firstFailure.compareAndSet(null, failure);
    }
  }

  private void awaitAcknowledgements() throws ExecutionException, TimeoutException {
    long deadline = nanoClock.getAsLong() + MAX_LATENCY_NANOS;
    while (latencies.getTotalCount() < sent) {
      if (nanoClock.getAsLong() - deadline > 0) {
        throw new TimeoutException(sent - latencies.getTotalCount() + " sends have no response");
      }
      pause(RETRY_INTERVAL_NANOS);
    }
  }

  private void pause(long nanos) throws ExecutionException {
    Throwable failure = firstFailure.get();
    if (failure != null) {
      throw new ExecutionException("a send failed", failure);
    }
    sleeper.accept(nanos);
  }
}

package io.escrowmq.light.internal.permits;

import io.escrowmq.light.internal.ClientClock;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Starts calls at the times that the broker has reserved for this instance. Thread-safe. */
final class CallPacer {

  /**
   * A call may start a twentieth of the period late. The calls are a twentieth further apart in
   * return, so that no period has too many.
   */
  private static final int MARGIN_DIVISOR = 20;

  private static final long MIN_TOLERANCE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** A longer reservation would delay the other instances. */
  private static final long MAX_RESERVATION_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final long RETRY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
  private static final int MAX_RESERVED_CALLS = 4_096;
  private static final int SMOOTHING_DIVISOR = 8;

  private final ClientClock clock;
  private final PermitBroker broker;
  private final CallGate.Timer timer;
  private final Runnable onDue;
  private final long ownIntervalNanos;
  private final long toleranceNanos;
  private volatile long intervalNanos;

  /** The time of the next reserved call; without one, the earliest time of the next call. */
  private long nextNanos;

  /** The usual duration of a reservation. It falls at once, and rises slowly. */
  private long roundTripNanos;

  /** How much longer the last reservation took; its times may be late by as much. */
  private long excessNanos;

  private int reserved;
  private int started;
  private boolean waiting;

  CallPacer(
      CallGate.Rate rate,
      ClientClock clock,
      PermitBroker broker,
      CallGate.Timer timer,
      Runnable onDue) {
    long marginNanos = rate.per().toNanos() / MARGIN_DIVISOR;
    this.clock = clock;
    this.broker = broker;
    this.timer = timer;
    this.onDue = onDue;
    this.ownIntervalNanos = Math.ceilDiv(rate.per().toNanos() + marginNanos, rate.calls());
    this.toleranceNanos = Math.max(MIN_TOLERANCE_NANOS, marginNanos);
    this.intervalNanos = ownIntervalNanos;
    this.nextNanos = clock.nanos();
  }

  /** Returns the number of calls in a second, and at least 1. */
  int callsPerSecond() {
    return (int) Math.max(1, TimeUnit.SECONDS.toNanos(1) / intervalNanos);
  }

  /** Returns the number of calls that are due. If none is due, {@code onDue} runs later. */
  synchronized int due() {
    if (waiting) {
      return 0;
    }
    long nowNanos = clock.nanos();
    advance(Math.ceilDiv(nowNanos + excessNanos - toleranceNanos - nextNanos, intervalNanos));
    if (reserved > 0 && nowNanos - nextNanos >= 0) {
      return (int) Math.min(reserved, 1 + (nowNanos - nextNanos) / intervalNanos);
    }
    waiting = true;
    if (reserved > 0) {
      wakeAfter(nextNanos - nowNanos);
    } else {
      reserve();
    }
    return 0;
  }

  synchronized void onStart(int calls) {
    started += advance(calls);
  }

  private int advance(long calls) {
    int passed = Math.clamp(calls, 0, reserved);
    reserved -= passed;
    nextNanos += passed * intervalNanos;
    return passed;
  }

  /** An unused reservation is lost to all instances, so its size follows the use of the last. */
  private void reserve() {
    int most = Math.clamp(MAX_RESERVATION_NANOS / intervalNanos, 1, MAX_RESERVED_CALLS);
    int calls = Math.clamp(2L * started, 1, most);
    long sentNanos = clock.nanos();
    var _ =
        broker
            .reserve(calls, ownIntervalNanos)
            .whenComplete((schedule, _) -> onReserved(sentNanos, schedule));
  }

  private synchronized void onReserved(long sentNanos, PermitBroker.@Nullable Schedule schedule) {
    if (schedule == null) {
      wakeAfter(RETRY_DELAY_NANOS);
      return;
    }
    if (schedule.calls() == 0) {
      // The jitter gives all instances the same chance of the next call.
      wakeAfter(schedule.delayNanos() + clock.random().nextLong(RETRY_DELAY_NANOS));
      return;
    }
    long nowNanos = clock.nanos();
    excessNanos = Math.max(0, nowNanos - sentNanos - roundTripNanos);
    roundTripNanos =
        Math.min(nowNanos - sentNanos, roundTripNanos + excessNanos / SMOOTHING_DIVISOR);
    if (excessNanos >= toleranceNanos) {
      wakeAfter(0);
      return;
    }
    // A broker that has restarted, or that has no permits, does not know the earlier calls.
    long delayNanos = Math.max(schedule.delayNanos(), nextNanos - nowNanos);
    nextNanos = nowNanos + delayNanos;
    intervalNanos = schedule.intervalNanos();
    reserved = schedule.calls();
    started = 0;
    wakeAfter(delayNanos);
  }

  private void wakeAfter(long nanos) {
    timer.schedule(
        Math.ceilDiv(nanos, TimeUnit.MILLISECONDS.toNanos(1)),
        () -> {
          synchronized (this) {
            waiting = false;
          }
          onDue.run();
        });
  }
}

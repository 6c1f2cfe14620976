package io.escrowmq.light.internal.permits;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.FailureSummary;
import io.escrowmq.light.internal.permits.PermitBroker.Step;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;

/** One pause of a subscription: reports it to the broker, and times its probes. Thread-safe. */
final class DependencyPause {

  /** With the reports' delays, this interval lets all instances resume within 5 s. */
  private static final int PROBE_INTERVAL_MS = 4_000;

  /** The first two probes come sooner, because a single bad message also starts a pause. */
  private static final int FIRST_PROBE_MS = 200;

  private static final int SECOND_PROBE_MS = 1_000;
  private static final long REPORT_INTERVAL_MS = 150;

  /** The instance probes by itself once the broker has not responded for this long. */
  private static final long BROKER_TIMEOUT_MS = 1_000;

  private final ClientClock clock;
  private final PermitBroker broker;
  private final long startNanos;
  private final Instant since;
  private FailureSummary reason;

  // These times count from the start of the pause.
  private long probeMs;
  private long reportMs = -REPORT_INTERVAL_MS;
  private long responseMs;
  private long busyMs;

  private boolean reporting;
  private int probes;
  private Step step = Step.WAIT;

  DependencyPause(ClientClock clock, PermitBroker broker, FailureSummary reason) {
    this.clock = clock;
    this.broker = broker;
    this.startNanos = clock.nanos();
    this.since = Instant.ofEpochMilli(clock.nowMs()).truncatedTo(ChronoUnit.SECONDS);
    this.reason = reason;
  }

  private long ageMs() {
    return NANOSECONDS.toMillis(clock.nanos() - startNanos);
  }

  synchronized Step step() {
    return step;
  }

  synchronized void setReason(FailureSummary latest) {
    reason = latest;
  }

  synchronized int probes() {
    return probes;
  }

  synchronized void onProbe() {
    step = step == Step.PROBE ? Step.WAIT : step;
    probeMs = ageMs();
    probes++;
  }

  /**
   * Reports the pause when a report is due.
   *
   * @param busy whether the subscription holds messages. Without any it cannot probe, so its pause
   *     ends, and the next message shows whether the dependency is back
   * @param onStep called if the broker's response changes the step
   */
  synchronized void tick(boolean busy, boolean canProbe, Runnable onStep) {
    long ageMs = ageMs();
    busyMs = busy ? ageMs : busyMs;
    int intervalMs = probeIntervalMs(ageMs);
    boolean due = canProbe && step == Step.WAIT && ageMs - probeMs >= intervalMs;
    if (ageMs - busyMs > PROBE_INTERVAL_MS) {
      step = Step.RESUME;
    } else if (due && ageMs - responseMs > BROKER_TIMEOUT_MS) {
      step = Step.PROBE;
    } else if (due || ageMs - reportMs >= REPORT_INTERVAL_MS) {
      report(ageMs, due ? intervalMs : 0, onStep);
    }
  }

  private void report(long ageMs, int probeIntervalMs, Runnable onStep) {
    if (!reporting) {
      reporting = true;
      reportMs = ageMs;
      var _ =
          broker
              .reportPause(ageMs, reason, probeIntervalMs)
              .whenComplete((next, _) -> onResponse(next, onStep));
    }
  }

  private static int probeIntervalMs(long ageMs) {
    if (ageMs < 2 * FIRST_PROBE_MS) {
      return FIRST_PROBE_MS;
    }
    return ageMs < 2 * SECOND_PROBE_MS ? SECOND_PROBE_MS : PROBE_INTERVAL_MS;
  }

  private synchronized void onResponse(@Nullable Step next, Runnable onStep) {
    reporting = false;
    if (next != null) {
      responseMs = ageMs();
      if (next != Step.WAIT && step != Step.RESUME) {
        step = next;
        onStep.run();
      }
    }
  }

  @Override
  public synchronized String toString() {
    return "waiting for a dependency since "
        + since
        + ": "
        + reason.exceptionClass()
        + (reason.exceptionMessage().isEmpty() ? "" : ": " + reason.exceptionMessage());
  }
}

package io.escrowmq.light.internal.permits;

import io.escrowmq.light.internal.FailureSummary;
import java.util.concurrent.CompletableFuture;

/** The broker that coordinates the instances of a listener. Thread-safe and non-blocking. */
public interface PermitBroker {

  /**
   * The first call may start after the delay, and each further call one interval later.
   *
   * @param calls the reserved calls; 0 if the subscription must ask again after the delay
   */
  record Schedule(int calls, long delayNanos, long intervalNanos) {}

  /** The next step of a paused subscription. */
  enum Step {
    WAIT,
    PROBE,
    RESUME
  }

  /** Reserves the times of the next calls. */
  CompletableFuture<Schedule> reserve(int calls, long intervalNanos);

  /**
   * Reports a pause.
   *
   * @param probeIntervalMs asks for a probe this long after any instance's last one; 0 for none
   */
  CompletableFuture<Step> reportPause(long pausedMs, FailureSummary reason, int probeIntervalMs);

  /** Lets the other instances resume. Without this report, they resume after their own probe. */
  void reportRecovery();
}

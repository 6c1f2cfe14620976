package io.escrowmq.samples.demo;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/** Polls a condition until it holds or a timeout expires. */
public final class ConditionPoller {

  /**
   * The default timeout. It is shorter than the grace period of the streams demo's window, so that
   * a stalled demo reports the stall, and not missing alerts for payments that were dropped as
   * late.
   */
  private static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(3);

  private static final long POLL_INTERVAL_MS = 100;

  private ConditionPoller() {}

  public static void await(String description, BooleanSupplier condition)
      throws InterruptedException {
    if (!holdsWithin(condition, DEFAULT_TIMEOUT)) {
      throw new DemoFailure(
          "The demo has waited three minutes for " + description + ".",
          "Read the logs of the applications and the server.");
    }
  }

  /** Waits for the condition. Returns false if the timeout expires first. */
  public static boolean holdsWithin(BooleanSupplier condition, Duration timeout)
      throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        return false;
      }
      Thread.sleep(POLL_INTERVAL_MS);
    }
    return true;
  }
}

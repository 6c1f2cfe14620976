package io.escrowmq.samples.demo;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Polls a condition until it holds or a timeout expires.
 */
public final class Waiting {

  /**
   * Shorter than the grace period in the streams demo, so that the demo fails before a payment could count as late.
   */
  private static final Duration PATIENCE = Duration.ofMinutes(3);

  private static final long LOOK_MS = 100;

  private Waiting() {}

  public static void await(String what, BooleanSupplier condition) throws InterruptedException {
    if (!comes(condition, PATIENCE)) {
      throw new DemoFailure(
          "The demo has waited three minutes for " + what + ".",
          "Read the logs of the applications and the server.");
    }
  }

  /**
   * Waits for the condition. Returns false if the timeout expires first.
   */
  public static boolean comes(BooleanSupplier condition, Duration patience)
      throws InterruptedException {
    long deadline = System.nanoTime() + patience.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        return false;
      }
      Thread.sleep(LOOK_MS);
    }
    return true;
  }
}

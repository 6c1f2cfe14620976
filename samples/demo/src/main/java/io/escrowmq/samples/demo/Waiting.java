package io.escrowmq.samples.demo;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/** How a demo waits. */
public final class Waiting {

  /** Less than the grace in the demo of streams: it gives up before a payment could be late. */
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

  /** False if the time is up before. */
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

package io.escrowmq.samples.streams.demo;

import io.escrowmq.samples.demo.DemoFailure;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/** How the demo waits. */
final class Waiting {
  /** Less than the grace of the window: the demo gives up before a payment could be late. */
  private static final Duration PATIENCE = Duration.ofMinutes(3);

  private static final long LOOK_MS = 100;

  private Waiting() {}

  static void await(String what, BooleanSupplier condition) throws InterruptedException {
    if (!comes(condition, PATIENCE)) {
      throw new DemoFailure(
          "The demo has waited three minutes for " + what + ".",
          "Read the logs of the instances and the server.");
    }
  }

  /** False if the time is up before. */
  static boolean comes(BooleanSupplier condition, Duration patience) throws InterruptedException {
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

package io.escrowmq.light;

import io.escrowmq.light.internal.ClientClock;
import java.util.concurrent.TimeUnit;

/** How a client and its subscriptions end. */
final class Closing {

  /** Below the 30 s after which Kubernetes and Spring Boot stop waiting. */
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(20);

  private Closing() {}

  /** What is done until a deadline; it cleans up even if its thread is interrupted. */
  @FunctionalInterface
  interface Steps {
    void until(long deadlineNanos) throws InterruptedException;
  }

  /** On this thread; but a listener would wait for itself, and gets another one. */
  static void run(ClientClock clock, Steps steps) {
    if (Thread.currentThread() instanceof Workers.Worker) {
      new Thread(() -> run(clock, steps), "escrowmq-closing").start();
      return;
    }
    try {
      steps.until(clock.nanos() + PATIENCE_NANOS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}

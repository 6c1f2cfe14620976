package io.escrowmq.light;

import io.escrowmq.light.internal.ClientClock;
import java.util.concurrent.TimeUnit;

/**
 * Runs the shutdown of a client or a subscription with a deadline.
 */
final class Closing {

  /**
   * Less than the 30 s shutdown grace period of Kubernetes and Spring Boot.
   */
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(20);

  private Closing() {}

  /**
   * Shutdown work that is bounded by a deadline. Must clean up even if the thread is interrupted.
   */
  @FunctionalInterface
  interface Steps {
    void until(long deadlineNanos) throws InterruptedException;
  }

  /**
   * Runs the task on the calling thread. A listener thread would wait for itself, so its task runs on a new thread.
   */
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

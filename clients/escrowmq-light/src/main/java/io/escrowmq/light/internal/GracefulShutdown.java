package io.escrowmq.light.internal;

import java.time.Duration;

/** Runs the shutdown of a client or a subscription with a deadline. */
public final class GracefulShutdown {

  /**
   * The deadline of a shutdown. It is shorter than the 30 s grace period of Kubernetes and Spring
   * Boot.
   */
  public static final Duration TIMEOUT = Duration.ofSeconds(20);

  private GracefulShutdown() {}

  /**
   * Shutdown work that is bounded by a deadline. Must clean up even if the thread is interrupted.
   */
  @FunctionalInterface
  public interface ShutdownTask {
    void runUntil(long deadlineNanos) throws InterruptedException;
  }

  /**
   * Runs the task on the calling thread. If the caller is a listener thread, the task runs on a new
   * thread instead, because a shutdown waits for the listener threads.
   */
  public static void run(ClientClock clock, ShutdownTask shutdownTask) {
    if (ListenerThreadFactory.isListenerThread()) {
      new Thread(() -> run(clock, shutdownTask), "escrowmq-closing").start();
      return;
    }
    try {
      shutdownTask.runUntil(clock.nanos() + TIMEOUT.toNanos());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}

package io.escrowmq.light.internal;

import java.util.concurrent.ThreadFactory;

/** Creates daemon threads with the name {@code escrowmq-PURPOSE}. */
public final class DaemonThreads {

  private DaemonThreads() {}

  public static ThreadFactory factory(String purpose) {
    return task -> {
      Thread thread = new Thread(task, "escrowmq-" + purpose);
      thread.setDaemon(true);
      return thread;
    };
  }

  /**
   * Runs a task on a new thread, and returns the thread. For tasks that are too rare for a pool.
   */
  public static Thread start(String purpose, Runnable task) {
    Thread thread = factory(purpose).newThread(task);
    thread.start();
    return thread;
  }
}

package io.escrowmq.spring;

/** Starts a thread for each rare task, so that no thread has to wait idle for such tasks. */
final class DaemonThreads {

  private DaemonThreads() {}

  static void start(String purpose, Runnable task) {
    Thread thread = new Thread(task, "escrowmq-" + purpose);
    thread.setDaemon(true);
    thread.start();
  }
}

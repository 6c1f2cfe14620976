package io.escrowmq.spring;

/** Threads for work that is rare, so that none has to wait for it. */
final class Threads {

  private Threads() {}

  static void start(String purpose, Runnable task) {
    Thread thread = new Thread(task, "escrowmq-" + purpose);
    thread.setDaemon(true);
    thread.start();
  }
}

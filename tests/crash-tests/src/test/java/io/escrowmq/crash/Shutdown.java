package io.escrowmq.crash;

/**
 * Shuts clients down in the background, because each shutdown waits three seconds for a client
 * thread.
 */
final class Shutdown {

  private Shutdown() {}

  static void start(Runnable shutdown) {
    Thread.ofVirtual().name("client-shutdown").start(shutdown);
  }
}

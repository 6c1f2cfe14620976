package io.escrowmq.commandline.messages;

/** Runs an action if the process is stopped, as by Ctrl-C, while this hook is open. */
final class ShutdownHook implements AutoCloseable {

  private final Thread thread;

  ShutdownHook(Runnable action) {
    thread = Thread.ofPlatform().name("stop").unstarted(action);
    Runtime.getRuntime().addShutdownHook(thread);
  }

  @Override
  public void close() {
    try {
      boolean _ = Runtime.getRuntime().removeShutdownHook(thread);
    } catch (IllegalStateException _) {
      // The process is stopping, and the action has already started.
    }
  }
}

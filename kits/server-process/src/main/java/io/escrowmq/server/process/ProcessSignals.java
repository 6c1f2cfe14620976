package io.escrowmq.server.process;

import java.io.IOException;
import java.io.UncheckedIOException;

/** Sends signals to processes. Thread-safe. */
public final class ProcessSignals {

  private ProcessSignals() {}

  /** Suspends a process with SIGSTOP. Its connections stay open. */
  public static void pause(long pid) {
    send("STOP", pid);
  }

  /** Resumes a process with SIGCONT. */
  public static void resume(long pid) {
    send("CONT", pid);
  }

  /** Sends a signal. A process that has just exited is not an error. */
  private static void send(String name, long pid) {
    try {
      // Uses the shell's built-in kill, because minimal systems lack the package with the
      // executable.
      new ProcessBuilder("sh", "-c", "kill -" + name + " " + pid)
          .redirectErrorStream(true)
          .start()
          .waitFor();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot send SIG" + name, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }
}

package io.escrowmq.server.process;

import java.time.Duration;
import java.util.List;

/** The JVM in which a server runs. Not thread-safe. */
interface ServerJvm {

  /**
   * Returns the process, for signals and statistics. After this call the JVM is not reused, because
   * the caller may have changed the process's state.
   */
  Process process();

  /** Whether the server is running; false after it has stopped for any reason. */
  boolean isServerRunning();

  /**
   * Sends the server a test control command and waits for the response.
   *
   * @throws IllegalStateException if the server rejects the command or has stopped
   */
  List<String> sendCommand(List<String> words);

  /** Whether the server stops by itself within the given time. */
  boolean endsWithin(Duration time);

  /**
   * Stops the server gracefully.
   *
   * @throws IllegalStateException if the timeout expires
   */
  void stop(Duration timeout);

  /**
   * Stops the server and then the JVM gracefully, because the JVM may write files when it exits.
   */
  void end(Duration timeout);

  /** Stops a server that is no longer needed, in the fastest way. */
  void release();

  /** Kills the JVM with SIGKILL and waits for the process to exit. */
  void kill();
}

package io.escrowmq.server.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A JVM that is started for one server and exits with it. */
record DedicatedServerJvm(Process process) implements ServerJvm {

  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(60);

  static DedicatedServerJvm start(List<String> command, Path log) {
    try {
      return new DedicatedServerJvm(
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
              .start());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public boolean isServerRunning() {
    return process.isAlive();
  }

  @Override
  public List<String> sendCommand(List<String> arguments) {
    throw new IllegalStateException(
        "this server runs in a dedicated JVM and accepts no control commands; start it with"
            + " startControlled");
  }

  @Override
  public boolean endsWithin(Duration time) {
    return awaitExit(process, time);
  }

  @Override
  public void stop(Duration timeout) {
    process.destroy();
    require(endsWithin(timeout));
  }

  @Override
  public void end(Duration timeout) {
    stop(timeout);
  }

  @Override
  public void release() {
    kill();
  }

  @Override
  public void kill() {
    process.destroyForcibly();
    require(endsWithin(EXIT_TIMEOUT));
  }

  private static void require(boolean ended) {
    if (!ended) {
      throw new IllegalStateException("the server did not exit");
    }
  }

  /** Waits for a process to exit, and returns whether it did so in time. */
  static boolean awaitExit(Process process, Duration atMost) {
    try {
      return process.waitFor(atMost.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }
}

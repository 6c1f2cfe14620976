package io.escrowmq.server.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A JVM that is started for one server and exits with it.
 */
record OwnJvm(Process process) implements ServerJvm {

  private static final Duration END = Duration.ofSeconds(60);

  static OwnJvm start(List<String> command, Path log) {
    try {
      return new OwnJvm(
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
              .start());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public boolean serves() {
    return process.isAlive();
  }

  @Override
  public List<String> order(List<String> words) {
    throw new IllegalStateException("only servers that were started quickly accept control commands");
  }

  @Override
  public boolean endsWithin(Duration time) {
    return ends(process, time);
  }

  @Override
  public void stop(Duration patience) {
    process.destroy();
    require(endsWithin(patience));
  }

  @Override
  public void end(Duration patience) {
    stop(patience);
  }

  @Override
  public void release() {
    kill();
  }

  @Override
  public void kill() {
    process.destroyForcibly();
    require(endsWithin(END));
  }

  private static void require(boolean ended) {
    if (!ended) {
      throw new IllegalStateException("the server did not end");
    }
  }

  /**
   * Waits for a process to exit, and returns whether it did so in time.
   */
  static boolean ends(Process process, Duration atMost) {
    try {
      return process.waitFor(atMost.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }
}

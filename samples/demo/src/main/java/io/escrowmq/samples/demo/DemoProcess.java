package io.escrowmq.samples.demo;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** An application in a separate process, which a demo can kill. Its output goes to a file. */
public final class DemoProcess implements AutoCloseable {
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);
  private static final long POLL_INTERVAL_MS = 100;
  private static final int LAST_LINES = 15;

  /** Exit code of a process that ended by SIGKILL. */
  private static final int KILLED = 128 + 9;

  private final Process process;
  private final Path log;

  private DemoProcess(Process process, Path log) {
    this.process = process;
    this.log = log;
  }

  /**
   * Starts a main class from this process's class path.
   *
   * @param java the {@code java} command
   * @param environment values that other users of this machine must not read, such as passwords
   * @param log the file for the output; the messaging client's own log is written beside it
   */
  public static DemoProcess start(
      Path java, Class<?> main, List<String> arguments, Map<String, String> environment, Path log)
      throws IOException {
    Path clientLogs = log.resolveSibling("client-logs");
    List<String> command =
        new ArrayList<>(
            List.of(
                java.toString(),
                "-Xmx256m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Drocketmq.log.root=" + clientLogs,
                "-Drocketmq.client.logRoot=" + clientLogs,
                "-cp",
                System.getProperty("java.class.path"),
                main.getName()));
    command.addAll(arguments);
    return start(command, environment, log);
  }

  /** Starts any program, with further environment variables. */
  public static DemoProcess start(List<String> command, Map<String, String> environment, Path log)
      throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
    builder.environment().putAll(environment);
    return new DemoProcess(builder.start(), log);
  }

  /** Writes a line to the standard input of the process. */
  public void writeLine(String line) throws IOException {
    process.outputWriter(UTF_8).append(line).append('\n').flush();
  }

  /** Returns all lines printed so far. */
  public List<String> lines() {
    try {
      return Files.readString(log, ISO_8859_1).lines().toList(); // this charset decodes any byte
    } catch (IOException e) {
      throw new UncheckedIOException("the output of a program cannot be read", e);
    }
  }

  /**
   * Waits until the given number of lines start with the prefix. Returns false if the timeout
   * expires or the process exits first.
   */
  public boolean awaitLines(String prefix, int lines, Duration timeout)
      throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (lines().stream().filter(line -> line.startsWith(prefix)).count() < lines) {
      if (System.nanoTime() > deadline
          || process.waitFor(POLL_INTERVAL_MS, TimeUnit.MILLISECONDS)) {
        return false;
      }
    }
    return true;
  }

  /** Returns the last lines of the output, for error messages. */
  public String lastLines() {
    List<String> lines = lines();
    return String.join("\n  ", lines.subList(Math.max(0, lines.size() - LAST_LINES), lines.size()));
  }

  public Path log() {
    return log;
  }

  public boolean isAlive() {
    return process.isAlive();
  }

  /** Returns the exit code. */
  public int exitCode() {
    return process.exitValue();
  }

  /** Whether the process was killed by SIGKILL. */
  public boolean wasKilled() {
    return exitCode() == KILLED;
  }

  /** Kills the process with SIGKILL and waits for it to exit. */
  public void kill() {
    process.destroyForcibly();
    process.onExit().join();
  }

  /** Stops the process gracefully with SIGTERM, and kills it after a timeout. */
  @Override
  public void close() {
    process.destroy();
    try {
      if (!process.waitFor(STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
        process.destroyForcibly();
      }
    } catch (InterruptedException e) {
      process.destroyForcibly();
      Thread.currentThread().interrupt();
    }
  }
}

package io.escrowmq.server.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.job.protocol.JsonLines;
import java.io.BufferedReader;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A child JVM for SQL jobs (the worker or the planner), which exchanges JSON lines with the server
 * over its standard input and output. No other class of a server starts a process. The command line
 * comes from the settings, never from a request. Thread-safe.
 */
final class ChildProcess implements AutoCloseable {
  /** The exit status of {@code -XX:+ExitOnOutOfMemoryError}. */
  static final int OUT_OF_MEMORY_STATUS = 3;

  private static final Logger log = LoggerFactory.getLogger(ChildProcess.class);
  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(3);

  /**
   * The only environment variables that the child process inherits. The server's other variables
   * may contain secrets.
   */
  private static final Set<String> INHERITED_VARIABLES = Set.of("PATH", "LANG", "LC_ALL", "TZ");

  private final String role;
  private final Process process;

  /**
   * Writes to the process on a separate thread, so that a hung process that does not read its input
   * cannot block the caller.
   */
  private final ExecutorService writer =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().name("sql-input").factory());

  private final Thread logReader;
  private volatile String lastError = "";

  /**
   * Starts the process.
   *
   * @param lines receives each JSON line of the process's standard output, and an empty string when
   *     the output ends; other lines are logged
   */
  ChildProcess(String role, List<String> command, Consumer<String> lines) throws IOException {
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().keySet().retainAll(INHERITED_VARIABLES);
    this.role = role;
    this.process = builder.start();
    this.logReader =
        Thread.ofPlatform()
            .daemon()
            .name("sql-log")
            .start(() -> read(process.errorReader(UTF_8), this::logLine));
    Thread.ofPlatform()
        .daemon()
        .name("sql-output")
        .start(() -> {
          read(
              process.inputReader(UTF_8),
              line -> {
                if (line.startsWith("{")) {
                  lines.accept(line);
                } else {
                  logLine(line);
                }
              });
          lines.accept("");
        });
    log.info("SQL {} started, process {}", role, process.pid());
  }

  private void read(BufferedReader reader, Consumer<String> lines) {
    try (reader) {
      reader.lines().forEach(lines);
    } catch (IOException | RuntimeException e) {
      log.debug("the output of the SQL {} ended abruptly", role, e);
    }
  }

  private void logLine(String line) {
    String text = line.replaceFirst("^(INFO|WARN|ERROR) ", "").replaceAll("\\p{Cc}", " ");
    if (line.startsWith("ERROR ")) {
      lastError = text;
    }
    log.atLevel(line.startsWith("INFO ") ? org.slf4j.event.Level.INFO : org.slf4j.event.Level.WARN)
        .log("SQL {}: {}", role, text);
  }

  /** Sends a message without waiting. */
  void send(Object message) {
    writer.execute(() -> {
      try {
        JsonLines.write(process.getOutputStream(), message);
      } catch (IOException e) {
        log.debug("the SQL {} has closed its input", role, e);
      }
    });
  }

  boolean isAlive() {
    return process.isAlive();
  }

  /** Kills the process unless it has exited, and returns the exit status. */
  int kill() {
    process.toHandle().destroyForcibly();
    writer.shutdown();
    return process.onExit().join().exitValue();
  }

  /** Waits for a process that is exiting, and describes the cause. */
  String exitCause() {
    awaitExit();
    int status = kill();
    return status == OUT_OF_MEMORY_STATUS
        ? "ran out of memory (escrowmq.jobs.heap)"
        : "exited with status "
            + status
            + (status != 1 || lastError.isEmpty() ? "" : ": " + lastError);
  }

  private void awaitExit() {
    try {
      boolean _ = process.waitFor(EXIT_TIMEOUT) && logReader.join(EXIT_TIMEOUT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Closes the process's standard input, which tells the process to exit. Kills the process if it
   * has not exited after three seconds.
   */
  @Override
  public void close() {
    if (!writer.isShutdown()) {
      Future<?> _ =
          writer.submit(() -> {
            process.getOutputStream().close();
            return true;
          });
      awaitExit();
      kill();
    }
  }
}

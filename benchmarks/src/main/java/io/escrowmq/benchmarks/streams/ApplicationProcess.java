package io.escrowmq.benchmarks.streams;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.benchmarks.streams.shared.Application;
import io.escrowmq.benchmarks.streams.shared.Conditions;
import io.escrowmq.benchmarks.streams.shared.Job;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A child JVM that runs jobs one after another. Not thread-safe. */
final class ApplicationProcess implements AutoCloseable {
  /** The timeout for anything that is expected to happen promptly. */
  static final Duration TIMEOUT = Duration.ofMinutes(2);

  private static final long POLL_INTERVAL_MS = 200;

  private final Path log;
  private final Process process;
  private final BlockingQueue<String> outputLines = new LinkedBlockingQueue<>();

  ApplicationProcess(List<String> arguments, Path log) throws IOException {
    List<String> command = new ArrayList<>(List.of(Conditions.java()));
    command.addAll(arguments);
    this.log = log;
    this.process =
        new ProcessBuilder(command)
            .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start();
    Thread.ofPlatform()
        .daemon()
        .start(() -> process.inputReader(UTF_8).lines().forEach(outputLines::add));
  }

  ProcessHandle handle() {
    return process.toHandle();
  }

  void start(Job job) throws IOException {
    sendCommand(job.line());
  }

  /** Waits until the job has read its first event. */
  void awaitBegin() throws InterruptedException {
    await(Application.BEGUN);
  }

  void stop() throws IOException, InterruptedException {
    sendCommand("stop");
    await(Application.STOPPED);
  }

  private void sendCommand(String line) throws IOException {
    process.outputWriter(UTF_8).write(line + "\n");
    process.outputWriter(UTF_8).flush();
  }

  private void await(String line) throws InterruptedException {
    long sinceNanos = System.nanoTime();
    while (!line.equals(outputLines.poll(POLL_INTERVAL_MS, TimeUnit.MILLISECONDS))) {
      checkAliveAndInTime(sinceNanos, "'" + line + "'");
    }
  }

  /** Throws if the process has exited or the timeout has elapsed since the given time. */
  void checkAliveAndInTime(long sinceNanos, String awaited) {
    if (!process.isAlive()) {
      throw new IllegalStateException("the application has exited; see " + log);
    }
    if (System.nanoTime() - sinceNanos > TIMEOUT.toNanos()) {
      throw new IllegalStateException(
          "timed out after " + TIMEOUT.toSeconds() + " s waiting for " + awaited + "; see " + log);
    }
  }

  /** Sends SIGKILL and waits until the process has exited. */
  void kill() {
    // Use the handle, because destroying the Process would close the stream that is being read.
    process.toHandle().destroyForcibly();
    process.onExit().join();
  }

  /** Lets the process exit normally, so that a flight recording is written. */
  @Override
  public void close() throws IOException, InterruptedException {
    try {
      process.getOutputStream().close();
      process.waitFor(TIMEOUT);
    } finally {
      kill();
    }
  }
}

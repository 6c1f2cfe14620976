package io.escrowmq.crash;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.server.process.ProcessSignals;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

/** The process of an {@link OutboxInstanceMain}, with its last status. */
final class OutboxInstance implements AutoCloseable {
  private final String[] arguments;
  private final Path log;
  private final List<String> failures = new CopyOnWriteArrayList<>();
  private volatile Status status;
  private Process process;
  private CompletableFuture<Void> reader;

  /** The counts are those of the current process. */
  record Status(long payments, long sentMessages, boolean leader) {}

  OutboxInstance(Path directory, String nameServers, String url, int number) {
    log = directory.resolve("instance-" + number + ".log");
    arguments = new String[] {nameServers, url, Integer.toString(number)};
    start();
  }

  void start() {
    status = new Status(0, 0, false);
    try {
      process =
          ClientJvm.command(List.of("-Xmx64m"), OutboxInstanceMain.class, arguments)
              .redirectErrorStream(true)
              .start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    BufferedReader output = process.inputReader(UTF_8);
    reader =
        CompletableFuture.runAsync(
            () -> output.lines().forEach(this::onLine),
            task -> Thread.ofPlatform().daemon().start(task));
  }

  private void onLine(String line) {
    if (line.startsWith(OutboxInstanceMain.STATUS)) {
      String[] words = line.split(" ", -1);
      status =
          new Status(
              Long.parseLong(words[1]), Long.parseLong(words[2]), Boolean.parseBoolean(words[3]));
    } else if (line.startsWith(OutboxInstanceMain.FAILED)) {
      failures.add(line);
    } else {
      try {
        Files.writeString(log, line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  Status status() {
    return status;
  }

  /** Returns the failed payments of all processes so far. */
  List<String> failures() {
    return failures;
  }

  void pause() {
    ProcessSignals.pause(process.pid());
  }

  void resume() {
    ProcessSignals.resume(process.pid());
  }

  void kill() {
    process.toHandle().destroyForcibly();
    reader.join();
  }

  @Override
  public void close() {
    kill();
  }
}

package io.escrowmq.samples.streams.demo;

import io.escrowmq.samples.demo.DemoFailure;
import io.escrowmq.samples.demo.Program;
import io.escrowmq.samples.demo.Waiting;
import io.escrowmq.samples.streams.FraudAlert;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The processes of a run: a server, and instances of the fraud alert application. Thread-safe.
 */
final class Stage implements AutoCloseable {
  final ServerProcess server;

  private final Path java;
  private final Path folder;
  private final Map<String, Program> running = new HashMap<>();
  private int starts;
  private boolean closed;

  /** Starts the server. */
  Stage(Path java, Path serverJar, List<String> settings, Path folder) {
    this.java = java;
    this.folder = folder;
    try {
      this.server = ServerProcess.startQuickly(serverJar, folder.resolve("server"), settings);
    } catch (IllegalStateException e) {
      throw new DemoFailure(
          "The server does not start: " + e.getMessage(),
          "Read its last lines, above; check --storage and --set, and that Java is version 25.",
          e);
    }
  }

  /**
   * Starts the instances and waits until all are running.
   */
  void open(List<String> instances) throws IOException, InterruptedException {
    List<Program> programs = new ArrayList<>();
    for (String instance : instances) {
      programs.add(start(instance));
    }
    for (Program program : programs) {
      Waiting.await("an instance to start", () -> hasStarted(program));
    }
  }

  private static boolean hasStarted(Program program) {
    if (!program.isAlive()) {
      throw new DemoFailure(
          "An instance does not start. Its last lines:\n  " + program.lastLines(),
          "Read its whole log, kept at " + program.log() + ".");
    }
    return program.lines().stream().anyMatch(line -> line.contains("Started FraudAlert"));
  }

  private synchronized Program start(String instance) throws IOException {
    requireOpen();
    Program program =
        Program.start(
            java,
            FraudAlert.class,
            List.of("--escrowmq.client.servers=" + server.nameServer()),
            Map.of(),
            folder.resolve("instance-" + instance + "-" + ++starts + ".log"));
    running.put(instance, program);
    return program;
  }

  private void requireOpen() throws IOException {
    if (closed) {
      throw new IOException("the demo has ended");
    }
  }

  /**
   * Kills an instance with SIGKILL.
   */
  synchronized void kill(String instance) throws IOException {
    requireOpen();
    Objects.requireNonNull(running.remove(instance)).kill();
  }

  /**
   * Kills the server with SIGKILL, restarts it, and waits until it is ready.
   */
  synchronized void killServer() throws IOException {
    requireOpen();
    server.kill();
    server.restart();
  }

  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      running.values().forEach(Program::kill);
      server.close();
    }
  }
}

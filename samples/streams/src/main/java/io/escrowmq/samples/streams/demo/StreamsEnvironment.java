package io.escrowmq.samples.streams.demo;

import io.escrowmq.samples.demo.ConditionPoller;
import io.escrowmq.samples.demo.DemoArguments;
import io.escrowmq.samples.demo.DemoFailure;
import io.escrowmq.samples.demo.DemoProcess;
import io.escrowmq.samples.streams.FraudAlert;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The processes of a run: a server, and instances of the fraud alert application. Thread-safe. */
final class StreamsEnvironment implements AutoCloseable {
  final ServerProcess server;

  private final Path java;
  private final Path folder;
  private final Map<String, DemoProcess> running = new HashMap<>();
  private int starts;
  private boolean closed;

  /** Starts the server. */
  StreamsEnvironment(DemoArguments arguments, Path folder) {
    this.java = arguments.java();
    this.folder = folder;
    Path serverJar = arguments.serverJar().orElseGet(ServerProcess::jar);
    try {
      this.server =
          ServerProcess.startQuickly(serverJar, folder.resolve("server"), arguments.settings());
    } catch (IllegalStateException e) {
      throw DemoFailure.ofServerStart(e);
    }
  }

  /** Starts the instances and waits until all are running. */
  void open(List<String> instances) throws IOException, InterruptedException {
    List<DemoProcess> programs = new ArrayList<>();
    for (String instance : instances) {
      programs.add(start(instance));
    }
    for (DemoProcess demoProcess : programs) {
      ConditionPoller.await("an instance to start", () -> hasStarted(demoProcess));
    }
  }

  private static boolean hasStarted(DemoProcess demoProcess) {
    if (!demoProcess.isAlive()) {
      throw new DemoFailure(
          "An instance failed to start. Its last lines:\n  " + demoProcess.lastLines(),
          "Read its whole log, kept at " + demoProcess.log() + ".");
    }
    return demoProcess.lines().stream().anyMatch(line -> line.contains("Started FraudAlert"));
  }

  private synchronized DemoProcess start(String instance) throws IOException {
    requireOpen();
    DemoProcess demoProcess =
        DemoProcess.start(
            java,
            FraudAlert.class,
            List.of("--escrowmq.client.servers=" + server.nameServer()),
            Map.of(),
            folder.resolve("instance-" + instance + "-" + ++starts + ".log"));
    running.put(instance, demoProcess);
    return demoProcess;
  }

  private void requireOpen() throws IOException {
    if (closed) {
      throw new IOException("the demo has ended");
    }
  }

  /** Kills an instance with SIGKILL. */
  synchronized void kill(String instance) throws IOException {
    requireOpen();
    Objects.requireNonNull(running.remove(instance)).kill();
  }

  /** Kills the server with SIGKILL, restarts it, and waits until it is ready. */
  synchronized void killServer() throws IOException {
    requireOpen();
    server.kill();
    server.restart();
  }

  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      running.values().forEach(DemoProcess::kill);
      server.close();
    }
  }
}

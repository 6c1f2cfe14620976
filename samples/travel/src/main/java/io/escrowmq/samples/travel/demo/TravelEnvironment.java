package io.escrowmq.samples.travel.demo;

import io.escrowmq.samples.demo.DemoArguments;
import io.escrowmq.samples.demo.DemoFailure;
import io.escrowmq.samples.demo.DemoProcess;
import io.escrowmq.samples.demo.H2Server;
import io.escrowmq.samples.travel.agency.Agency;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/** The processes of a run: a server, four databases and four applications. Thread-safe. */
final class TravelEnvironment implements AutoCloseable {
  private static final Duration START_TIMEOUT = Duration.ofMinutes(2);

  final ServerProcess server;
  final H2Server databases;

  private final Path java;
  private final Path folder;
  private final Map<Class<?>, DemoProcess> running = new LinkedHashMap<>();
  private int starts;
  private boolean closed;

  /** Starts the databases and the server. */
  TravelEnvironment(DemoArguments arguments, Path folder) throws SQLException {
    this.java = arguments.java();
    this.folder = folder;
    Path serverJar = arguments.serverJar().orElseGet(ServerProcess::jar);
    this.databases = H2Server.start(folder);
    List<String> all = new ArrayList<>(arguments.settings());
    // The first check-back comes after 2 s instead of 6, to keep the demo short.
    all.add("--escrowmq.transactions.check-first=2s");
    all.add("--escrowmq.transactions.check-interval=3s");
    try {
      this.server = ServerProcess.startQuickly(serverJar, folder.resolve("server"), all);
    } catch (IllegalStateException e) {
      databases.close();
      throw DemoFailure.ofServerStart(e);
    }
  }

  /** Creates the marker file that stops new bookings. */
  void stopBookings() throws IOException {
    Files.createFile(folder.resolve("closing"));
  }

  /** Starts the applications and waits until all are running. */
  void open(List<Class<?>> applications) throws IOException, InterruptedException {
    List<DemoProcess> programs = new ArrayList<>();
    for (Class<?> application : applications) {
      programs.add(start(application));
    }
    for (DemoProcess demoProcess : programs) {
      if (!demoProcess.awaitLines("Started ", 1, START_TIMEOUT)) {
        throw new DemoFailure(
            "An application failed to start. Its last lines:\n  " + demoProcess.lastLines(),
            "Read its whole log, kept at " + demoProcess.log() + ".");
      }
    }
  }

  private synchronized DemoProcess start(Class<?> application) throws IOException {
    if (closed) {
      throw new IOException("the demo has ended");
    }
    String name = application.getSimpleName().toLowerCase(Locale.ROOT);
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "--escrowmq.client.servers=" + server.nameServer(),
                "--logging.pattern.console=%m%n",
                "--spring.main.keep-alive=true"));
    if (application == Agency.class) {
      arguments.add("--spring.main.sources=" + BookingGenerator.class.getName());
      arguments.add("--demo.closing=" + folder.resolve("closing"));
    }
    DemoProcess demoProcess =
        DemoProcess.start(
            java,
            application,
            arguments,
            Map.of("SPRING_DATASOURCE_URL", databases.url(name)),
            folder.resolve(name + "-" + ++starts + ".log"));
    running.put(application, demoProcess);
    return demoProcess;
  }

  /** Kills an application with SIGKILL. */
  synchronized void kill(Class<?> application) {
    Objects.requireNonNull(running.remove(application)).kill();
  }

  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      running.values().forEach(DemoProcess::kill);
      server.close();
      databases.close();
    }
  }
}

package io.escrowmq.samples.languages;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.samples.demo.DemoFailure;
import io.escrowmq.server.process.ServerCommand;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * The processes of a run: PostgreSQL, a server that relays the outboxes, and two banks.
 * Thread-safe.
 */
final class BankEnvironment implements AutoCloseable {
  /** The names of the banks and of their schemas. */
  private static final List<String> NAMES = List.of("east", "west");

  private final Deque<Runnable> closers = new ArrayDeque<>();
  private final List<BankProcess> banks = new ArrayList<>();
  private final String databaseUrl;
  private final ServerProcess server;

  /** Starts all processes, or none. */
  BankEnvironment(DemoOptions options, Path folder) throws IOException, SQLException {
    List<String> settings = new ArrayList<>(options.settings());
    try {
      DevPostgres postgres = DevPostgres.start();
      closers.push(postgres::close);
      databaseUrl = postgres.url("public");
      String script =
          ServerCommand.run(options.serverJar(), "ddl", "--vendor=postgresql")
              + ServerCommand.run(options.serverJar(), "ddl", "routines", "--vendor=postgresql")
              + Files.readString(options.script().resolveSibling("schema.sql"));
      for (String name : NAMES) {
        String url = postgres.url(name);
        try (Connection connection = DriverManager.getConnection(url);
            Statement statement = connection.createStatement()) {
          statement.execute(script);
        }
        settings.add("--escrowmq.outbox." + name + ".url=" + url);
      }
      server = startServer(options, folder, settings);
      closers.push(server::close);
      for (String name : NAMES) {
        BankProcess bank =
            new BankProcess(
                name, options, postgres.url(name), server.endpoint("httpMessages"), folder);
        closers.push(bank::close);
        banks.add(bank);
      }
    } catch (IOException | SQLException | RuntimeException e) {
      close();
      throw e;
    }
  }

  private static ServerProcess startServer(DemoOptions options, Path folder, List<String> settings)
      throws IOException {
    if (settings.stream().noneMatch(setting -> setting.startsWith("--escrowmq.http.port="))) {
      // With port 0, a restarted server would have another address.
      try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
        settings.add("--escrowmq.http.port=" + free.getLocalPort());
      }
    }
    try {
      return ServerProcess.startQuickly(options.serverJar(), folder.resolve("server"), settings);
    } catch (IllegalStateException e) {
      throw DemoFailure.ofServerStart(e);
    }
  }

  List<BankProcess> banks() {
    return List.copyOf(banks);
  }

  BankLedger ledger() {
    return BankLedger.read(databaseUrl, NAMES);
  }

  /** Kills the server with SIGKILL, and waits until it has started again. */
  synchronized void killAndRestartServer() {
    if (!closers.isEmpty()) {
      server.kill();
      server.restart();
    }
  }

  @Override
  public synchronized void close() {
    while (!closers.isEmpty()) {
      closers.pop().run();
    }
  }
}

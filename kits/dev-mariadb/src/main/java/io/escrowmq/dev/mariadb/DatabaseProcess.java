package io.escrowmq.dev.mariadb;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One {@code mariadbd} or {@code mysqld} on a free loopback port, with its own data directory. Not
 * thread-safe, except for {@link #url(String)} and {@link #execute(String)}.
 */
final class DatabaseProcess {

  private static final long START_TIMEOUT_MS = 180_000;
  private static final long STOP_TIMEOUT_MS = 60_000;
  private static final long POLL_MS = 50;

  private final ServerBinaries binaries;
  private final String user;
  private final Path folder;
  private final Path log;
  private final int port = freePort();
  private final Thread atExit = Thread.ofPlatform().unstarted(this::end);
  private volatile @Nullable Process process;

  /** Creates an empty data directory for a server that will run as the given system user. */
  DatabaseProcess(ServerBinaries binaries, String user) {
    this.binaries = binaries;
    this.user = user;
    try {
      this.folder = Files.createTempDirectory("escrowmq-" + binaries.product() + "-");
      UserPrincipal owner =
          folder.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(user);
      Files.setOwner(Files.createDirectory(data()), owner);
      Files.setOwner(folder, owner);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot create a directory for " + binaries.product(), e);
    }
    this.log = folder.resolve("server.log");
    Runtime.getRuntime().addShutdownHook(atExit);
  }

  int port() {
    return port;
  }

  String url(String database) {
    return "jdbc:mariadb://127.0.0.1:" + port + "/" + database + "?user=root&sslMode=disable";
  }

  /** Runs a statement as the administrator. */
  void execute(String sql) {
    try (Connection connection = DriverManager.getConnection(url(""));
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    } catch (SQLException e) {
      throw new IllegalStateException("the test database failed to execute " + sql, e);
    }
  }

  /** Runs a query as the administrator, and returns the first value. */
  String value(String query) {
    try (Connection connection = DriverManager.getConnection(url(""));
        Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(query)) {
      return row.next() ? String.valueOf(row.getString(1)) : "";
    } catch (SQLException e) {
      throw new IllegalStateException("the test database failed to execute " + query, e);
    }
  }

  /** Creates the system tables. */
  void install() {
    List<String> command = new ArrayList<>(binaries.installer());
    command.add("--datadir=" + data());
    command.add("--user=" + user);
    run(command);
  }

  /** Runs the server with options that make it exit by itself, and returns its output. */
  String runOnce(List<String> options) {
    int before = readLog().length();
    run(command(options));
    return readLog().substring(before);
  }

  /** Starts the server, and waits until the first value of the query is 1. */
  void start(List<String> options, String readyQuery) {
    Process started = launch(command(options));
    process = started;
    for (long waitedMs = 0; waitedMs < START_TIMEOUT_MS; waitedMs += POLL_MS) {
      if (isTrue(readyQuery)) {
        return;
      }
      if (await(started, POLL_MS) >= 0) {
        break;
      }
    }
    kill();
    throw new IllegalStateException("the test database did not start:\n" + readLog());
  }

  /** Kills the server and its child processes with SIGKILL, and waits for the server to exit. */
  void kill() {
    Process running = process;
    if (running != null) {
      List<ProcessHandle> children = running.descendants().toList();
      awaitExit(running.destroyForcibly());
      children.forEach(ProcessHandle::destroyForcibly);
    }
  }

  /** Stops the server with SIGTERM and waits for the process to exit. */
  void stop() {
    Process running = process;
    if (running != null) {
      running.destroy();
      awaitExit(running);
    }
  }

  /** Stops the server and deletes its data. */
  void close() {
    Runtime.getRuntime().removeShutdownHook(atExit);
    end();
  }

  private void end() {
    kill();
    deleteFolder();
  }

  private List<String> command(List<String> options) {
    List<String> command = new ArrayList<>();
    command.add(binaries.server().toString());
    command.add("--no-defaults");
    command.add("--user=" + user);
    command.add("--datadir=" + data());
    command.add("--bind-address=127.0.0.1");
    command.add("--port=" + port);
    // The socket path is relative to the data directory, because the length of such paths is
    // limited.
    command.add("--socket=socket");
    command.add("--pid-file=pid");
    command.add("--max-connections=200");
    command.add("--max-allowed-packet=64M");
    command.add("--innodb-flush-log-at-trx-commit=1");
    command.addAll(options);
    return command;
  }

  private void run(List<String> command) {
    if (await(launch(command), START_TIMEOUT_MS) != 0) {
      throw new IllegalStateException(command.getFirst() + " failed:\n" + readLog());
    }
  }

  private Process launch(List<String> command) {
    try {
      return new ProcessBuilder(command)
          .directory(folder.toFile())
          .redirectErrorStream(true)
          .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
          .start();
    } catch (IOException e) {
      throw new UncheckedIOException(command.getFirst() + " could not be started", e);
    }
  }

  private String readLog() {
    try {
      return Files.exists(log) ? Files.readString(log, StandardCharsets.ISO_8859_1) : "";
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + log, e);
    }
  }

  /** Whether the query returns true. Also false while the server does not respond. */
  boolean isTrue(String query) {
    try (Connection connection = DriverManager.getConnection(url("") + "&connectTimeout=3000");
        Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(query)) {
      return row.next() && row.getBoolean(1);
    } catch (SQLException e) {
      return false;
    }
  }

  private static void awaitExit(Process process) {
    if (await(process, STOP_TIMEOUT_MS) < 0) {
      throw new IllegalStateException("the test database did not exit");
    }
  }

  /** Returns the exit code, or -1 if the process did not exit in time. */
  private static int await(Process process, long timeoutMs) {
    try {
      return process.waitFor(timeoutMs, TimeUnit.MILLISECONDS) ? process.exitValue() : -1;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return -1;
    }
  }

  private Path data() {
    return folder.resolve("data");
  }

  private void deleteFolder() {
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot delete " + folder, e);
    }
  }

  static int freePort() {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    } catch (IOException e) {
      throw new UncheckedIOException("no free port", e);
    }
  }
}

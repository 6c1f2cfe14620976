package io.escrowmq.dev.postgres;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/**
 * A PostgreSQL primary and its asynchronous standby, from the packages installed on this machine.
 * Failover uses PostgreSQL's own tools, as an administrator would. Not thread-safe.
 */
public final class ReplicatedPostgres implements AutoCloseable {

  private static final Path VERSIONS = Path.of("/usr/lib/postgresql");
  private static final long AWAIT_TIMEOUT_MS = 120_000;
  private static final long POLL_MS = 20;

  private final Path home;
  private final List<Integer> ports = List.of(freePort(), freePort());
  private Path programs;
  private int primary;

  /** Starts both servers, and waits until the standby has caught up. */
  public ReplicatedPostgres(Path programs) throws Exception {
    this.programs = programs;
    this.home = Path.of(run("mktemp", "-d", "-t", "postgres-XXXXXX").strip());
    run(program("initdb"), "-D", data(0), "-U", "postgres", "-A", "trust", "-E", "UTF8");
    start(0);
    sql("create schema store");
    addStandby();
  }

  private static int freePort() throws IOException {
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return free.getLocalPort();
    }
  }

  /**
   * Returns the directory with the programs of the newest PostgreSQL that Debian's packages have
   * installed.
   */
  public static Optional<Path> programs() throws IOException {
    if (!Files.isDirectory(VERSIONS)) {
      return Optional.empty();
    }
    try (Stream<Path> versions = Files.list(VERSIONS)) {
      return versions
          .filter(version -> Files.isExecutable(version.resolve("bin/pg_basebackup")))
          .filter(version -> Files.isExecutable(version.resolve("bin/pg_ctl")))
          .max(Comparator.comparingInt(version -> Integer.parseInt(name(version))))
          .map(version -> version.resolve("bin"));
    }
  }

  private static String name(Path path) {
    return String.valueOf(path.getFileName());
  }

  /** Returns a JDBC URL with both servers. The current standby may come first. */
  public String url() {
    return String.format(
        Locale.ROOT,
        "jdbc:postgresql://127.0.0.1:%d,127.0.0.1:%d/postgres?user=postgres&currentSchema=store",
        ports.get(0),
        ports.get(1));
  }

  /** Returns the JDBC URL of a schema on the current primary alone, and creates the schema. */
  public String primaryUrl(String schema) throws SQLException {
    sql("create schema if not exists " + schema);
    return "jdbc:postgresql://127.0.0.1:%s/postgres?user=postgres&currentSchema=%s"
        .formatted(ports.get(primary), schema);
  }

  /** Stops the replication to the standby. */
  public void cutOffStandby() throws Exception {
    sql(1 - primary, "alter system set primary_conninfo = ''");
    sql(1 - primary, "select pg_reload_conf()");
    await(
        "the standby to disconnect",
        () -> sql("select count(*) from pg_stat_replication").equals("0"));
  }

  /** Kills the primary, as if its machine were lost, and promotes the standby. */
  public void losePrimary() throws Exception {
    long postmaster = Long.parseLong(Files.readAllLines(pidFile(primary)).getFirst());
    ProcessHandle server = ProcessHandle.of(postmaster).orElseThrow();
    List<ProcessHandle> all = new ArrayList<>(List.of(server));
    server.descendants().forEach(all::add);
    all.forEach(ProcessHandle::destroyForcibly);
    await("the end of the primary", () -> all.stream().noneMatch(ProcessHandle::isAlive));
    Files.delete(pidFile(primary));
    promote();
  }

  /**
   * Changes the roles without losing a commit. The former primary restarts as a standby, which ends
   * its sessions, and applies nothing until {@link #addStandby}.
   */
  public void switchOver() throws Exception {
    int former = primary;
    sql("alter system set primary_conninfo = '" + connectionInfo(1 - former) + "'");
    // A fast shutdown sends the whole log to the connected standby.
    run(program("pg_ctl"), "-D", data(former), "-m", "fast", "-w", "stop");
    promote();
    run("touch", data(former) + "/standby.signal");
    start(former);
    sql(former, "select pg_wal_replay_pause()");
  }

  /**
   * Like {@link #switchOver}, but the former primary only becomes read-only, as in a blue/green
   * deployment. Its sessions stay open, except those that were in a transaction.
   */
  public void switchOverKeepingSessions() throws Exception {
    sql("alter system set default_transaction_read_only = on");
    sql("select pg_reload_conf()");
    await("the read-only mode", () -> sql("show transaction_read_only").equals("on"));
    String endWriters =
        "select count(pg_terminate_backend(pid)) from pg_stat_activity"
            + " where backend_type = 'client backend' and xact_start < '"
            + sql("select now()")
            + "'";
    await("the end of writable transactions", () -> sql(endWriters).equals("0"));
    promoteBesidePrimary();
  }

  /** Promotes the standby when it has caught up, and leaves the former primary as it is. */
  public void promoteBesidePrimary() throws Exception {
    String caughtUp =
        "select pg_last_wal_receive_lsn() >= '" + sql("select pg_current_wal_flush_lsn()") + "'";
    await("the standby to catch up", () -> sql(1 - primary, caughtUp).equals("t"));
    promote();
  }

  /**
   * Moves the primary to a newer major version with {@code pg_upgrade}, and recreates the standby.
   */
  public void upgrade(Path newerPrograms) throws Exception {
    String formerPrograms = programs.toString();
    String formerData = data(primary) + ".former";
    run(program("pg_ctl"), "-D", data(primary), "-m", "fast", "-w", "stop");
    stop(1 - primary);
    // Both versions must agree on checksums, whose default differs between versions.
    run(program("pg_checksums"), "--enable", "--no-sync", "-D", data(primary));
    run("mv", data(primary), formerData);
    programs = newerPrograms;
    run(
        program("initdb"),
        "-D",
        data(primary),
        "-U",
        "postgres",
        "-A",
        "trust",
        "-E",
        "UTF8",
        "-k",
        "-N");
    // pg_upgrade writes to its working directory.
    run(
        "env",
        "-C",
        home.toString(),
        program("pg_upgrade"),
        "-U",
        "postgres",
        "-b",
        formerPrograms,
        "-B",
        programs.toString(),
        "-d",
        formerData,
        "-D",
        data(primary));
    start(primary);
    sql("analyze");
    addStandby();
  }

  private void promote() throws Exception {
    primary = 1 - primary;
    run(program("pg_ctl"), "-D", data(primary), "-w", "promote");
  }

  /** Recreates the former primary as the standby, and waits until it replicates. */
  public void addStandby() throws Exception {
    int standby = 1 - primary;
    stop(standby);
    run("rm", "-rf", data(standby));
    run(
        program("pg_basebackup"),
        "-D",
        data(standby),
        "-d",
        connectionInfo(primary),
        "-R",
        "--no-sync",
        "-X",
        "stream",
        "-c",
        "fast");
    start(standby);
    String state = "select sync_state from pg_stat_replication where state = 'streaming'";
    await("a standby", () -> sql(state).equals("async"));
  }

  private void start(int server) throws Exception {
    // Syncing each new standby's files takes seconds, and only processes are killed.
    String options =
        "-p %s -c listen_addresses=127.0.0.1 -c unix_socket_directories= -c fsync=off"
            .formatted(ports.get(server));
    run(
        program("pg_ctl"),
        "-D",
        data(server),
        "-l",
        home.resolve("log-" + server).toString(),
        "-o",
        options,
        "-w",
        "start");
  }

  private void stop(int server) throws IOException {
    if (Files.exists(pidFile(server))) {
      run(program("pg_ctl"), "-D", data(server), "-m", "immediate", "-w", "stop");
    }
  }

  private static void await(String subject, Callable<Boolean> condition) throws Exception {
    for (long waitedMs = 0; !condition.call(); waitedMs += POLL_MS) {
      if (waitedMs >= AWAIT_TIMEOUT_MS) {
        throw new IllegalStateException("timed out waiting for " + subject);
      }
      Thread.sleep(POLL_MS);
    }
  }

  private String connectionInfo(int server) {
    return "host=127.0.0.1 user=postgres port=" + ports.get(server);
  }

  private String program(String name) {
    return programs.resolve(name).toString();
  }

  private String data(int server) {
    return home.resolve("data-" + server).toString();
  }

  private Path pidFile(int server) {
    return Path.of(data(server), "postmaster.pid");
  }

  /** Runs a statement on the primary, and returns the first value of its result. */
  public String sql(String statement) throws SQLException {
    return sql(primary, statement);
  }

  private String sql(int server, String statement) throws SQLException {
    String url =
        String.format(
            Locale.ROOT,
            "jdbc:postgresql://127.0.0.1:%d/postgres?user=postgres",
            ports.get(server));
    try (Connection connection = DriverManager.getConnection(url);
        Statement open = connection.createStatement()) {
      if (!open.execute(statement)) {
        return "";
      }
      ResultSet rows = open.getResultSet();
      return rows.next() ? String.valueOf(rows.getString(1)) : "";
    }
  }

  /**
   * Runs a command. If this process is root, uses the account {@code postgres}, because PostgreSQL
   * refuses to run as root.
   */
  private static String run(String... command) throws IOException {
    List<String> whole = new ArrayList<>();
    if (System.getProperty("user.name").equals("root")) {
      whole.addAll(List.of("runuser", "-u", "postgres", "--"));
    }
    whole.addAll(List.of(command));
    Path output = Files.createTempFile("postgres", ".out");
    try {
      // The output does not go to a pipe, because the started server would keep the pipe open.
      int status =
          new ProcessBuilder(whole)
              .directory(new File("/"))
              .redirectErrorStream(true)
              .redirectOutput(output.toFile())
              .start()
              .onExit()
              .join()
              .exitValue();
      String said = Files.readString(output);
      if (status != 0) {
        throw new IOException(whole + " failed: " + said);
      }
      return said;
    } finally {
      Files.delete(output);
    }
  }

  @Override
  public void close() throws IOException {
    for (int server = 0; server < ports.size(); server++) {
      stop(server);
    }
    run("rm", "-rf", home.toString());
  }
}

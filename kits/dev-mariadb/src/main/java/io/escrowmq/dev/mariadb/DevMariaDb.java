package io.escrowmq.dev.mariadb;

import java.util.List;
import java.util.concurrent.CountDownLatch;

/**
 * A MariaDB server on a free loopback port, with its own data directory. It syncs each commit, as
 * in production. The administrator is {@code root}, without a password. The server stops at the
 * latest when the JVM exits. Not thread-safe, except for {@link #url(String)}.
 */
public final class DevMariaDb implements AutoCloseable {

  private final DatabaseProcess server =
      new DatabaseProcess(ServerBinaries.mariaDb(), System.getProperty("user.name"));
  private final List<String> options;

  private DevMariaDb(List<String> options) {
    this.options = options;
  }

  /**
   * Starts a server, which takes about two seconds.
   *
   * @param options options for {@code mariadbd}
   * @throws IllegalStateException if MariaDB is missing, with the package to install, or if the
   *     server does not start
   */
  public static DevMariaDb start(String... options) {
    DevMariaDb database = new DevMariaDb(List.of(options));
    database.server.install();
    database.restart();
    return database;
  }

  /**
   * Returns the JDBC URL of a database, which is created if it does not exist.
   *
   * @param database lower-case letters, digits and underscores
   */
  public String url(String database) {
    server.execute("create database if not exists " + database);
    return server.url(database);
  }

  /** Kills the server with SIGKILL and waits for the process to exit. */
  public void kill() {
    server.kill();
  }

  /** Stops the server with SIGTERM and waits for the process to exit. */
  public void stop() {
    server.stop();
  }

  /** Restarts the server with the same data and port, after {@link #kill()} or {@link #stop()}. */
  public void restart() {
    server.start(options, "select 1");
  }

  /** Stops the server and deletes its data. */
  @Override
  public void close() {
    server.close();
  }

  /** Runs a server until SIGTERM; the first line of the output is its JDBC URL. */
  public static void main(String[] arguments) throws InterruptedException {
    DevMariaDb server = start();
    System.out.println(server.url("escrowmq"));
    System.out.flush();
    new CountDownLatch(1).await();
  }
}

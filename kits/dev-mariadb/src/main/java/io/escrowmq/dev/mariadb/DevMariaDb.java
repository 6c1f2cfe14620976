package io.escrowmq.dev.mariadb;

import java.util.List;
import java.util.concurrent.CountDownLatch;

/**
 * A MariaDB server on a free port of the loopback address, with data in a folder of its own,
 * syncing each commit as a real one does. Its administrator is {@code root} without a password. It
 * ends with the JVM at the latest. Not thread-safe, but for {@link #url(String)}.
 */
public final class DevMariaDb implements AutoCloseable {

  private final MariaDbProcess server = new MariaDbProcess(System.getProperty("user.name"));
  private final List<String> options;

  private DevMariaDb(List<String> options) {
    this.options = options;
  }

  /**
   * Starts a server; about two seconds.
   *
   * @param options of {@code mariadbd}
   * @throws IllegalStateException if the machine has no MariaDB, with what to install, or if it
   *     does not start
   */
  public static DevMariaDb start(String... options) {
    DevMariaDb database = new DevMariaDb(List.of(options));
    database.server.install();
    database.restart();
    return database;
  }

  /**
   * JDBC URL of a database, which is created if it does not exist.
   *
   * @param database lower-case letters, digits and underscores
   */
  public String url(String database) {
    server.execute("create database if not exists " + database);
    return server.url(database);
  }

  /** SIGKILL; returns when the process is gone. */
  public void kill() {
    server.kill();
  }

  /** SIGTERM; returns when the process is gone. */
  public void stop() {
    server.stop();
  }

  /** Starts again on the same data and port, after {@link #kill()} or {@link #stop()}. */
  public void restart() {
    server.start(options, "select 1");
  }

  /** Ends the server and deletes its data. */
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

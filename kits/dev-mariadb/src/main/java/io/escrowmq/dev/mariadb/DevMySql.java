package io.escrowmq.dev.mariadb;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/**
 * A MySQL server on a free loopback port, with its own data directory. It keeps the defaults of
 * production: a binary log, a sync for each commit, TLS, and {@code caching_sha2_password}. The
 * server stops at the latest when the JVM exits. Not thread-safe, except for the URLs.
 */
public final class DevMySql implements AutoCloseable {

  /** The URL parameters of a user with exactly the privileges that the manual lists. */
  public static final String CREDENTIALS = "user=mq&password=mq%26password";

  static final String PRIVILEGES =
      "select, insert, update, delete, create, alter, index, drop, create view, show view";

  private final DatabaseProcess server =
      new DatabaseProcess(ServerBinaries.mySql(), System.getProperty("user.name"));

  /**
   * The server options. The X protocol is off, because it would listen on a fixed port of all
   * interfaces.
   */
  private final List<String> options = new ArrayList<>(List.of("--mysqlx=OFF"));

  private DevMySql(List<String> more) {
    options.addAll(more);
  }

  /** Returns whether {@code MQ_MYSQLD} or the PATH names a MySQL server. */
  public static boolean isInstalled() {
    try {
      ServerBinaries _ = ServerBinaries.mySql();
      return true;
    } catch (IllegalStateException missing) {
      return false;
    }
  }

  /**
   * Starts a server, which takes several seconds.
   *
   * @param options options for {@code mysqld}
   * @throws IllegalStateException if MySQL is missing, with how to install it, or if the server
   *     does not start
   */
  public static DevMySql start(String... options) {
    DevMySql database = new DevMySql(List.of(options));
    database.server.install();
    database.restart();
    database.execute("create user mq identified by 'mq&password'");
    database.execute("grant " + PRIVILEGES + " on *.* to mq");
    return database;
  }

  /**
   * Returns the URL of a database as it is commonly written for MySQL Connector/J. The database is
   * created if it does not exist.
   *
   * @param database lower-case letters, digits and underscores
   */
  public String url(String database) {
    execute("create database if not exists " + database);
    return "jdbc:mysql://%s/%s?%s&useSSL=false&allowPublicKeyRetrieval=true&useUnicode=true&characterEncoding=utf8&serverTimezone=UTC"
        .formatted(address(), database, CREDENTIALS);
  }

  /** Returns the administrator's URL of an existing database, for MariaDB Connector/J. */
  public String adminUrl(String database) {
    return server.url(database);
  }

  /** Returns the host and port. */
  public String address() {
    return "127.0.0.1:" + server.port();
  }

  /** Runs a statement as the administrator. */
  public void execute(String sql) {
    server.execute(sql);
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
    DevMySql server = start();
    System.out.println(server.url("escrowmq"));
    System.out.flush();
    new CountDownLatch(1).await();
  }
}

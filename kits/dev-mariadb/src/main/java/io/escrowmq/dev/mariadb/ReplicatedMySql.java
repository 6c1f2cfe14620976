package io.escrowmq.dev.mariadb;

import java.util.ArrayList;
import java.util.List;

/**
 * A MySQL or MariaDB primary and its asynchronous replica, on free loopback ports. The servers stop
 * at the latest when the JVM exits. Not thread-safe.
 */
public final class ReplicatedMySql implements AutoCloseable {

  private static final String CREDENTIALS = "user=mq&password=secret";

  private final boolean mariaDb;
  private final List<DatabaseProcess> servers;
  private DatabaseProcess primary;
  private DatabaseProcess replica;

  private ReplicatedMySql(ServerBinaries binaries, String... options) {
    mariaDb = binaries.product().equals("mariadb");
    primary = start(binaries, options);
    replica = start(binaries, options);
    servers = List.of(primary, replica);
    makeReadOnly(replica);
    follow();
    execute("create user mq identified by 'secret'");
    execute("grant " + DevMySql.PRIVILEGES + " on *.* to mq");
    catchUp();
  }

  /** Starts two MariaDB servers; see {@link DevMariaDb#start}. */
  public static ReplicatedMySql startMariaDb() {
    return new ReplicatedMySql(
        ServerBinaries.mariaDb(), "--log-slave-updates", "--binlog-format=row");
  }

  /** Starts two MySQL servers; see {@link DevMySql#start}. */
  public static ReplicatedMySql startMySql() {
    return new ReplicatedMySql(
        ServerBinaries.mySql(), "--mysqlx=OFF", "--gtid-mode=on", "--enforce-gtid-consistency=on");
  }

  private static DatabaseProcess start(ServerBinaries binaries, String... more) {
    DatabaseProcess server = new DatabaseProcess(binaries, System.getProperty("user.name"));
    List<String> options = new ArrayList<>(List.of(more));
    options.addAll(List.of("--server-id=" + server.port(), "--log-bin=bin", "--sync-binlog=1"));
    server.install();
    server.start(options, "select 1");
    return server;
  }

  /**
   * Returns a URL with both servers, for a user with the manual's privileges. The replica may come
   * first. The database is created if it does not exist.
   *
   * @param database lower-case letters, digits and underscores
   */
  public String url(String database) {
    execute("create database if not exists " + database);
    return "jdbc:%s://127.0.0.1:%s,127.0.0.1:%s/%s?%s"
        .formatted(
            mariaDb ? "mariadb" : "mysql",
            servers.getFirst().port(),
            servers.getLast().port(),
            database,
            mariaDb ? CREDENTIALS + "&sslMode=disable" : CREDENTIALS);
  }

  /** Returns the URL of an existing database on the current primary, for MariaDB Connector/J. */
  public String primaryUrl(String database) {
    return "jdbc:mariadb://127.0.0.1:%s/%s?%s&allowPublicKeyRetrieval=true&sslMode=disable"
        .formatted(primary.port(), database, CREDENTIALS);
  }

  /** Like {@link #primaryUrl}, for the administrator, who can write to a read-only MariaDB. */
  public String adminUrl(String database) {
    return primary.url(database);
  }

  /** Runs a statement on the primary as the administrator. */
  public void execute(String sql) {
    primary.execute(sql);
  }

  /**
   * Changes the roles without losing a commit. The former primary becomes a read-only replica,
   * keeps its sessions, and applies nothing until {@link #catchUp} or the next switchover.
   */
  public void switchOver() {
    // Catching up beforehand shortens the time without a writable server.
    catchUp();
    makeReadOnly(primary);
    catchUp();
    DatabaseProcess former = primary;
    primary = replica;
    replica = former;
    primary.execute("stop replica");
    primary.execute("reset replica all");
    follow();
    primary.execute("set global read_only = 0");
  }

  /** Resumes the replication, and waits until the replica has the primary's current commits. */
  public void catchUp() {
    replica.execute("start replica");
    String position =
        primary.value(mariaDb ? "select @@gtid_binlog_pos" : "select @@gtid_executed");
    String function = mariaDb ? "master_gtid_wait" : "wait_for_executed_gtid_set";
    if (!replica.value("select " + function + "('" + position + "', 120)").equals("0")) {
      throw new IllegalStateException("the replica did not reach the position " + position);
    }
  }

  private void makeReadOnly(DatabaseProcess server) {
    server.execute(mariaDb ? "set global read_only = 1" : "set global super_read_only = 1");
  }

  private void follow() {
    String statement =
        mariaDb
            ? "change master to master_host = '127.0.0.1', master_user = 'root',"
                + " master_use_gtid = current_pos, master_port = "
            : "change replication source to source_host = '127.0.0.1', source_user = 'root',"
                + " source_auto_position = 1, source_port = ";
    replica.execute(statement + primary.port());
  }

  /** Stops the servers and deletes their data. */
  @Override
  public void close() {
    servers.forEach(DatabaseProcess::close);
  }
}

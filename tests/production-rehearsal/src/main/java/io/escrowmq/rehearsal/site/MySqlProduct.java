package io.escrowmq.rehearsal.site;

import static io.escrowmq.rehearsal.site.Checks.await;

import io.escrowmq.dev.mariadb.DevMySql;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** The MySQL that {@code MQ_MYSQLD} names, with the clients of the same installation. */
final class MySqlProduct implements DatabaseProduct {
  private static final String REMEDY =
      "Install MySQL 8.4 with its clients, for example: micromamba create -p DIR -c conda-forge"
          + " mysql-server=8.4 mysql-client=8.4, and set MQ_MYSQLD=DIR/bin/mysqld";

  private final Path server;
  private final List<Path> clients;

  MySqlProduct() throws IOException {
    String named = System.getenv("MQ_MYSQLD");
    if (named == null || !DevMySql.isInstalled()) {
      throw new RehearsalFailure("MQ_MYSQLD names no MySQL server. " + REMEDY);
    }
    server = Path.of(named).toRealPath();
    clients =
        Stream.of("mysql", "mysqladmin", "mysqldump")
            .map(name -> server.resolveSibling("../bin/" + name).normalize())
            .toList();
    for (Path client : clients) {
      if (!Files.isExecutable(client)) {
        throw new RehearsalFailure(client + " is missing. " + REMEDY);
      }
    }
  }

  @Override
  public String account() {
    return Machine.OWN_ACCOUNT;
  }

  @Override
  public Vendor vendor() {
    return Vendor.MYSQL;
  }

  @Override
  public String settingsDirectory() {
    return "/etc/mysql";
  }

  @Override
  public int documentedPort() {
    return 3306;
  }

  @Override
  public String startTlsProtocol() {
    return "mysql";
  }

  @Override
  public void install(Machine machine, int port) throws IOException {
    machine.prepareService("mysql", "/var/run/mysql/mysql.pid");
    machine.installProgram("mysqld", wrapper(server, "--user=" + account()));
    for (Path client : clients) {
      machine.installProgram(String.valueOf(client.getFileName()), wrapper(client, ""));
    }
  }

  private static String wrapper(Path program, String options) {
    return "#!/bin/sh\nexec '%s' --defaults-file=\"$HOME/etc/mysql/my.cnf\" %s \"$@\"\n"
        .formatted(program, options);
  }

  @Override
  public String query(Machine machine, String sql) throws Exception {
    return machine.run("mysql -N <<'SQL'\n" + sql + "\nSQL");
  }

  @Override
  public boolean hasSynchronousStandby(Machine primary) throws Exception {
    String status = query(primary, "show global status like 'Rpl_semi_sync_source%'");
    return status.contains("_status\tON") && status.contains("_clients\t1");
  }

  @Override
  public List<String> serverSessions(Machine primary) throws Exception {
    return query(primary, "select id from performance_schema.processlist where user = 'mq'")
        .lines()
        .toList();
  }

  @Override
  public boolean acceptsPassword(Machine primary, int port, String password) throws Exception {
    return primary
            .attempt(
                "MYSQL_PWD=%s mysql -h %s -P %s -u mq -e 'select 1'"
                    .formatted(password, primary.address(), port))
            .exitCode()
        == 0;
  }

  /** InnoDB counts purged rows only on request, and for all schemas together. */
  @Override
  public void awaitReclaimedSpace(Machine primary, String schema) throws Exception {
    query(primary, "set global innodb_monitor_enable = 'purge_del_mark_records'");
    String purged =
        "select count > 0 from information_schema.innodb_metrics where name = 'purge_del_mark_records'";
    await("InnoDB purges deleted rows", () -> query(primary, purged).equals("1"));
  }

  @Override
  public void interruptReplication(Machine primary, Machine standby) throws Exception {
    query(primary, "set global rpl_semi_sync_source_enabled = off");
    query(standby, "stop replica io_thread");
  }

  @Override
  public String url(String hostAndPort, String database, String user, String password) {
    return "jdbc:mariadb://%s/%s?user=%s&password=%s&allowPublicKeyRetrieval=true&sslMode=disable"
        .formatted(hostAndPort, database, user, password);
  }
}

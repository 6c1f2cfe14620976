package io.escrowmq.rehearsal.site;

import static io.escrowmq.rehearsal.site.Checks.await;

import io.escrowmq.dev.postgres.ReplicatedPostgres;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** PostgreSQL from Debian's packages. */
final class PostgresProduct implements DatabaseProduct {
  private final Path programs;

  PostgresProduct() throws IOException {
    programs =
        ReplicatedPostgres.programs()
            .orElseThrow(() ->
                new RehearsalFailure(
                    "No PostgreSQL is in /usr/lib/postgresql. Install version 15 or later: apt-get install postgresql"));
  }

  /** PostgreSQL refuses to run as root. */
  @Override
  public String account() {
    return Machine.OWN_ACCOUNT.equals("root") ? "postgres" : Machine.OWN_ACCOUNT;
  }

  @Override
  public Vendor vendor() {
    return Vendor.POSTGRESQL;
  }

  @Override
  public String settingsDirectory() {
    return "/etc/postgresql/messages";
  }

  @Override
  public int documentedPort() {
    return 5432;
  }

  @Override
  public String startTlsProtocol() {
    return "postgres";
  }

  @Override
  public void install(Machine machine, int port) throws IOException {
    machine.prepareService("postgresql", "/var/lib/postgresql/messages/postmaster.pid");
    machine.setVariable("PATH", programs + ":" + System.getenv("PATH"));
    machine.setVariable("PGHOST", machine.path("/var/run/postgresql"));
    machine.setVariable("PGPORT", port);
    machine.setVariable("PGCTLTIMEOUT", Checks.TIMEOUT.toSeconds());
  }

  @Override
  public String query(Machine machine, String sql) throws Exception {
    return machine.run("psql messages -XAt -v ON_ERROR_STOP=1 <<'SQL'\n" + sql + "\nSQL");
  }

  @Override
  public boolean hasSynchronousStandby(Machine primary) throws Exception {
    return query(primary, "select sync_state from pg_stat_replication where state = 'streaming'")
        .equals("sync");
  }

  @Override
  public List<String> serverSessions(Machine primary) throws Exception {
    return query(primary, "select pid from pg_stat_activity where usename = 'mq'").lines().toList();
  }

  @Override
  public boolean acceptsPassword(Machine primary, int port, String password) throws Exception {
    return primary
            .attempt(
                "PGPASSWORD=%s psql messages -h %s -p %s -U mq -c 'select 1'"
                    .formatted(password, primary.address(), port))
            .exitCode()
        == 0;
  }

  @Override
  public void awaitReclaimedSpace(Machine primary, String schema) throws Exception {
    String dropped = "select to_regclass('%s.mq_message_b0') is null".formatted(schema);
    await(schema + ": retention has dropped partitions", () -> query(primary, dropped).equals("t"));
    String vacuumed =
        "select bool_and(autovacuum_count > 0) from pg_stat_user_tables"
            + " where schemaname = '"
            + schema
            + "' and relname in ('mq_decision', 'mq_hold', 'mq_row')";
    await(
        schema + ": autovacuum has processed decisions, holds and rows",
        () -> query(primary, vacuumed).equals("t"));
  }

  @Override
  public void interruptReplication(Machine primary, Machine standby) throws Exception {
    query(primary, "alter system reset synchronous_standby_names; select pg_reload_conf()");
    query(standby, "alter system reset primary_conninfo; select pg_reload_conf()");
  }

  @Override
  public String url(String hostAndPort, String database, String user, String password) {
    return "jdbc:postgresql://%s/%s?user=%s&password=%s"
        .formatted(hostAndPort, database, user, password);
  }
}

package io.escrowmq.tables;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.storage.jdbc.PostgresServer;
import java.nio.file.Path;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The tables that the routines use if their script names no schema. */
class PostgresRoutineSchemasIT {
  @TempDir private Path name;

  private RoutineDatabase home;
  private RoutineDatabase tenant;

  @BeforeEach
  void createTables() throws SQLException {
    home = RoutineDatabase.create(PostgresServer.urlFor(name));
    tenant = RoutineDatabase.create(PostgresServer.urlFor(name.resolve("tenant")));
  }

  @Test
  void neitherThePathNorATemporaryTableRedirectsASend() throws SQLException {
    home.install();
    home.install();

    sendAsTenant("create temporary table escrow_outbox (like escrow_outbox including all)");

    assertThat(rows()).containsExactly("1", "0");
  }

  @Test
  void tablesLaterOnTheInstallersPathAreFound() throws SQLException {
    dropHomeTables();
    List<String> script = new ArrayList<>();
    script.add("set search_path = %s, %s".formatted(home.schema(), tenant.schema()));
    script.addAll(SqlRoutines.statements(home.vendor(), TableSchema.DEFAULT));
    home.execute(script);

    home.execute("call escrow_send('t', 'x')");

    assertThat(tenant.query("select count(*) from escrow_outbox")).containsExactly("1");
  }

  @Test
  void routinesWithoutTablesServeEachCallersSchema() throws SQLException {
    dropHomeTables();
    home.install();

    sendAsTenant("select 1");

    assertThat(tenant.query("select count(*) from escrow_outbox")).containsExactly("1");
  }

  @Test
  void anUpgradeDoesNotMoveATenantToOtherTables() throws SQLException {
    home.installReleased(1);
    try (SqlSession admin = SqlSession.open(home.adminUrl());
        Statement statement = admin.connection().createStatement()) {
      statement.execute(SqlRoutines.script(home.vendor(), TableSchema.DEFAULT));
      admin.commit();
      assertThat((Throwable) statement.getWarnings())
          .hasMessageContainingAll("search_path", tenant.schema());
    }
    sendAsTenant("select 1");
    assertThat(rows()).containsExactly("0", "1");

    home.execute(SqlRoutines.statements(home.vendor(), TableSchema.of(home.schema())));
    sendAsTenant("select 1");
    assertThat(rows()).containsExactly("1", "1");
  }

  @Test
  void aSendWorksWithoutPrivilegesOnSequences() throws SQLException {
    home.install();
    home.execute("revoke all on sequence escrow_internal_lastval from public");
    try (SqlSession application = SqlSession.open(home.applicationUrl())) {
      application.call("escrow_send", "t", "no last value");
      application.call("escrow_send", "t", "an unreadable last value");
      application.run("insert into effect default values");
      application.call("escrow_send", "t", "a last value that cannot be restored");
      application.commit();
    }
    assertThat(rows()).containsExactly("3", "0");
  }

  @Test
  void aStatementSendsMoreKeysThanTheLockTableHolds() throws SQLException {
    home.install();

    home.execute(
        "select escrowmq_send('t', 'x', ordering_key => n::text) from generate_series(1, 40000) n");

    assertThat(rows()).containsExactly("40000", "0");
  }

  private void dropHomeTables() throws SQLException {
    home.execute("drop table escrow_outbox, escrow_inbox, escrow_step");
  }

  private void sendAsTenant(String preparation) throws SQLException {
    home.execute(
        "set search_path = %s, %s".formatted(tenant.schema(), home.schema()),
        preparation,
        "call escrow_send('t', 'x')");
  }

  private List<String> rows() throws SQLException {
    return home.query(
        "select count(*), (select count(*) from %s.escrow_outbox) from escrow_outbox"
            .formatted(tenant.schema()));
  }
}

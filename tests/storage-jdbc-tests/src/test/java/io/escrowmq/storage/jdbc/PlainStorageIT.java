package io.escrowmq.storage.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.ForeignIntake;
import io.escrowmq.spi.storage.IntakeRow;
import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.spi.storage.MovedRows;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.jdbc.database.SchemaManager;
import io.escrowmq.storage.jdbc.intake.IntakeSchema;
import io.escrowmq.storage.jdbc.intake.JdbcIntakeProvider;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests when the plain dialect is selected, and its tables, which the contract kit does not cover.
 */
class PlainStorageIT extends WithoutLocksContract {

  private static final String COCKROACH = "CockroachDB CCL v25.4.0";
  private static final Map<String, String> AUTO = Map.of("dialect", "auto");

  @Override
  Map<String, String> options(int server) {
    return DatabaseEngine.plain().options(directory);
  }

  @Override
  void endSessions() {
    execute(
        "select pg_terminate_backend(pid, 5000) from pg_stat_activity where usename = 'plain' and"
            + " application_name = 'escrowmq-writer'");
  }

  @Test
  void theRoleOfTheseTestsHasNoAdvisoryLocksAndSerializableTransactions() throws SQLException {
    assertThatThrownBy(() -> open(0, AUTO)).hasMessageContaining("advisory");
    assertThat(number("select (current_setting('transaction_isolation') = 'serializable')::int"))
        .isOne();
  }

  /** The lock function is a stub that always succeeds, so the engine must not rely on it. */
  @ParameterizedTest
  @CsvSource({COCKROACH + ", true", "PostgreSQL 15.2-YB-2.25.1.0-b0 on x86_64, false"})
  void aDistributedDatabaseGetsItBySayingWhatItIs(String version, boolean syncs)
      throws SQLException {
    execute("create function pg_try_advisory_lock(int, int) returns boolean return true");
    Map<String, String> options =
        Map.of("url", pretending(version), "dialect", "auto", "own-timeout-ms", "0");
    try (Storage storage = open(0, options)) {
      assertThat(append(storage, "m")).isZero();
      assertThat(storage.survives(Durability.DURABLE).contains(Mishap.POWER_CUT)).isEqualTo(syncs);
      assertThatThrownBy(() -> open(1, options)).hasMessageContaining("open in another server");
    }
    assertThat(number("select (to_regclass('mq_bucket') is null)::int")).isOne();
  }

  @Test
  void plainTablesNeedNoSetting() {
    try (Storage storage = open(0)) {
      append(storage, "first");
    }
    try (Storage storage = open(1, AUTO)) {
      assertThat(append(storage, "second")).isEqualTo(1);
    }
  }

  @Test
  void theSettingIsRefusedForTablesWithPartitions() {
    execute(SchemaManager.script("postgresql"));
    assertThatThrownBy(() -> open(0))
        .isInstanceOfSatisfying(
            StorageException.Unavailable.class,
            e -> {
              assertThat(e).hasMessageContaining("belong to the dialect postgresql");
              assertThat(e.remedy()).contains("storage copy");
            });
  }

  @Test
  void anAdministratorsScriptIsNamedAndTakenAndMayBeRepeated() {
    Map<String, String> validate = Map.of("schema", "validate");
    assertThatThrownBy(() -> open(0, validate))
        .isInstanceOfSatisfying(
            StorageException.Unavailable.class,
            e -> assertThat(e.remedy()).contains("--vendor postgresql-plain"));
    for (int run = 0; run < 2; run++) {
      execute(SchemaManager.script("postgresql-plain"));
      try (Storage storage = open(0, validate)) {
        assertThat(append(storage, "m")).isEqualTo(run);
      }
    }
  }

  @Test
  void aScriptThatBrokeOffGoesOnAtTheNextStart() {
    execute("create table mq_messages (in_the_way int)");
    assertThatThrownBy(() -> open(0)).hasMessageContaining("the tables could not be created");
    execute("drop table mq_messages");
    try (Storage storage = open(0, AUTO)) {
      assertThat(append(storage, "m")).isZero();
    }
  }

  @Test
  void rowsOfApplicationsAreFoundByLooking() throws SQLException {
    String schema = PostgresServer.schemaOf(directory);
    execute(IntakeSchema.script("postgresql-plain", schema));
    Map<String, String> options = Map.of("url", pretending(COCKROACH), "schema", schema);
    try (ForeignIntake intake = new JdbcIntakeProvider().open(options, "a", TimeSource.system())) {
      assertThat(intake.check()).isPositive();
      intake.await(Duration.ofMillis(1), true);
      execute(
          "insert into escrow_intake (topic, body, properties) values ('orders', 'paid',"
              + " '{\"bank\": \"b\"}'), ('orders', 'wrong', '[')");

      List<IntakeRow> rows = intake.read(10, 1 << 20);

      assertThat(rows).hasSize(2);
      IntakeRow paid = rows.getFirst();
      assertThat(UTF_8.decode(paid.body()).toString()).isEqualTo("paid");
      assertThat(paid.properties()).containsEntry("bank", "b");
      assertThat(rows.getLast().defect()).isNotEmpty();
      intake.remove(new MovedRows(List.of(paid.id()), paid.enqueuedAtMs()));
      intake.reject(rows.getLast(), "no JSON");
      assertThat(intake.read(10, 1 << 20)).isEmpty();
      assertThat(intake.figures().rejectedRows()).isOne();
    }
    assertThatThrownBy(() -> execute("insert into escrow_intake (topic, body) values ('a b', '')"))
        .hasRootCauseInstanceOf(SQLException.class)
        .rootCause()
        .hasMessageContaining("topic_check");
  }

  @Test
  void anIntakeWhoseIdsAreCachedIsReported() {
    String schema = PostgresServer.schemaOf(directory);
    execute(IntakeSchema.script("postgresql-plain", schema));
    execute("alter table escrow_intake alter id set cache 100");
    String url = pretending("PostgreSQL 15.2-YB-2025.1.0.0-b0");
    try (LogLines log = new LogLines();
        ForeignIntake intake =
            new JdbcIntakeProvider()
                .open(Map.of("url", url, "schema", schema), "a", TimeSource.system())) {
      assertThat(intake.check()).isPositive();
      assertThat(log.lines()).anyMatch(line -> line.contains("ysql_sequence_cache_minval"));
    }
  }

  /**
   * Returns the URL of a session in which the schema's functions hide the system's, and so fake the
   * version.
   */
  private String pretending(String version) {
    execute("create function version() returns text return '" + version + "'");
    return PostgresServer.plainUrlFor(directory) + ",pg_catalog";
  }

  private void execute(String sql) {
    PostgresServer.execute(PostgresServer.plainUrlFor(directory), sql);
  }
}

package io.escrowmq.storage.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.storage.jdbc.database.SchemaManager;
import java.sql.SQLException;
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

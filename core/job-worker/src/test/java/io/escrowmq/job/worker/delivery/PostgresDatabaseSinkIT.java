package io.escrowmq.job.worker.delivery;

import io.escrowmq.dev.postgres.DevPostgres;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("campaign")
final class PostgresDatabaseSinkIT extends DatabaseSinkContract {
  private static DevPostgres postgres;

  @BeforeAll
  static void start() {
    postgres = DevPostgres.start();
  }

  @AfterAll
  static void stop() {
    postgres.close();
  }

  @Override
  String url(String name) {
    return postgres.url(name);
  }

  @Test
  void knowsTheTypesOfPostgres() {
    handle.execute("create type mood as enum ('1'); create domain cents as numeric(12,2)");
    assertTypes("STRING", "'1'", "mood;jsonb;json", "name;\"char\";money;interval;bytea");
    assertTypes("DECIMAL(9,3)", "1.001", "numeric;numeric(9,3)", "money;cents;numeric(9,-2)");
    assertTypes(
        "TIMESTAMP(3)", "'2025-07-14T22:00:00Z'", "timestamp;timestamptz", "timestamptz(2)");
    assertTypes("DATE", "'2025-07-15'", "date", "timestamptz");
    assertTypes("ARRAY<STRING>", "['a']", "jsonb", "text[]");
    assertTypes("BOOLEAN", "true", "bool", "smallint;bit");
    assertTypes("BYTES", "'AA=='", "bytea", "text");
  }

  @Test
  void theSpellingsOfAUuidAreOneKey() {
    assertSameKey(
        "uuid", "A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11", "a0eebc999c0b4ef8bb6d6bb9bd380a11");
  }

  @Test
  void replacesReadOnlySessions() {
    assertResumesAfter(
        "alter role current_user set default_transaction_read_only = on",
        "alter role current_user reset all");
  }
}

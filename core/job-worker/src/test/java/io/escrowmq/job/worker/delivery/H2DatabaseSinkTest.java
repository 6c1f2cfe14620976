package io.escrowmq.job.worker.delivery;

import org.junit.jupiter.api.Test;

final class H2DatabaseSinkTest extends DatabaseSinkContract {
  @Override
  String url(String name) {
    return "jdbc:h2:mem:" + name;
  }

  @Test
  void theSpellingsOfAUuidAreOneKey() {
    assertSameKey(
        "uuid", "A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11", "a0eebc999c0b4ef8bb6d6bb9bd380a11");
    assertSameKey("varchar_ignorecase", "A", "a");
  }

  @Test
  void knowsTheTypesOfH2() {
    assertTypes(
        "TIMESTAMP(6)",
        "'2025-07-14T22:00:00.000001Z'",
        "timestamp with time zone",
        "timestamp(3)");
    assertTypes("STRING", "'a'", "enum('a');clob", "json");
    assertTypes("BYTES", "'AA=='", "varbinary;blob", "binary(4)");
  }
}

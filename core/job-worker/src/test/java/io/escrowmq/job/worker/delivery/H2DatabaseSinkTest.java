package io.escrowmq.job.worker.delivery;

import org.junit.jupiter.api.Test;

final class H2DatabaseSinkTest extends DatabaseSinkContract {
  @Override
  String url(String name) {
    return "jdbc:h2:mem:" + name;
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

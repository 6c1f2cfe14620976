package io.escrowmq.job.worker.delivery;

import org.junit.jupiter.api.Test;

/** Delivery to MariaDB and MySQL. */
abstract class MySqlDatabaseSinkContract extends DatabaseSinkContract {
  @Test
  void knowsTheTypesOfMySql() {
    assertTypes(
        "STRING", "'1'", "enum('1');json;longtext;varchar(5) collate utf8mb4_bin", "year;bit(8)");
    assertTypes("INT", "70", "tinyint(1);int unsigned;mediumint", "year;float;bit(8)");
    assertTypes("ARRAY<DECIMAL(20,2)>", "[1]", "text", "json");
    assertTypes("DOUBLE", "1.001", "double", "double(9,2)");
    assertTypes("TIMESTAMP(3)", "'2025-07-14T22:00:00Z'", "datetime(3)", "datetime;timestamp");
    assertTypes("BOOLEAN", "true", "tinyint;bit(1)", "year");
    assertTypes("BYTES", "'AA=='", "blob;varbinary(4)", "binary(4);text");
  }

  @Test
  void waitsForAWritableServerWithOtherDefaults() {
    try {
      assertResumesAfter(
          "set global read_only = 1",
          "set global read_only = 0, global autocommit = 0, global sql_mode = '', global sql_select_limit = 1");
    } finally {
      handle.execute(
          "set global autocommit = 1, global sql_mode = default, global sql_select_limit = default");
    }
  }
}

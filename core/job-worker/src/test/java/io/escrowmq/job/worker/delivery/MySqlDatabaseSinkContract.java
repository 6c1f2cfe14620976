package io.escrowmq.job.worker.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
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
  void aCollationDoesNotMergeTwoKeys() {
    handle.execute(
        "alter table revenue modify shop varchar(10) collate latin1_general_ci primary key");
    try (DatabaseSink sink = sink(job.apply(KEYED, ""))) {
      assertFails(sink, true, message("1", "é", "1.00"), message("2", "É", "2.00"));
      sink.deliver(List.of(message("1", "é", "1.00"), message("3", "é", "3.00")));
      assertThatThrownBy(() -> sink.deliver(List.of(message("2", "É", "2.00"))))
          .hasMessageContaining("row of another key");
      assertFails(sink, true, message("4", "é ", "4.00"));
    }
    assertThat(rows()).containsExactly("é 3.00");
  }

  @Test
  void updatesAKeyOfEveryType() {
    handle.execute("drop table revenue");
    handle.execute(
        "create table revenue (a bit(1), b varbinary(4), c datetime, d double, e decimal(9,3), f varchar(9), g enum('x'), primary key (a, b, c, d, e, f, g))");
    String row = "{'a':true,'b':'/w==','c':'2025-07-15','d':0.1,'e':1.5,'f':7,'g':'x'}";
    try (DatabaseSink sink =
        sink(
            job.apply(
                "a BOOLEAN, b BYTES, c DATE, d DOUBLE, e DECIMAL(9,2), f INT, g STRING, PRIMARY KEY (a, b, c, d, e, f, g) NOT ENFORCED",
                ""))) {
      sink.deliver(List.of(job.message(row), job.message(row)));
    }
    assertThat(handle.select("select f from revenue").mapTo(String.class).list())
        .containsExactly("7");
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

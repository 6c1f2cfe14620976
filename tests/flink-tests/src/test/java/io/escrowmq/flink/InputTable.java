package io.escrowmq.flink;

import java.time.Instant;
import java.util.List;

/**
 * A table and its rows, for both engines. The column {@code ts} has the event time.
 *
 * @param columns the other columns and the primary key, as in CREATE TABLE
 * @param rows the rows in arrival order, each at most {@link #GRACE_MS} after its event time
 */
record InputTable(String name, String columns, List<InputRow> rows) {
  static final long START_MS = Instant.parse("2026-03-01T07:59:00Z").toEpochMilli();
  static final int GRACE_MS = 4_000;

  /**
   * {@code members} is the inside of a JSON object without {@code ts}, with single quotation marks.
   */
  record InputRow(String orderingKey, long timeMs, long arrivalMs, String members) {
    String json() {
      return "{%s,'ts':'%s'}".formatted(members, timestamp(timeMs)).replace('\'', '"');
    }
  }

  static String timestamp(long timeMs) {
    return Instant.ofEpochMilli(timeMs).toString().replace("Z", "");
  }

  String definition(String grace) {
    return "CREATE TABLE %s (ts TIMESTAMP(3), %s, WATERMARK FOR ts AS ts - INTERVAL %s)"
        .formatted(name, columns, grace);
  }
}

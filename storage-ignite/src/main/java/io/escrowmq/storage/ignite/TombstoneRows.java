package io.escrowmq.storage.ignite;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.ignite.table.Tuple;

/**
 * Rows that stand for a deletion, in the tables whose keys can be used again. A request that
 * deletes only a tombstone is harmless however late it arrives, so the request needs no fence.
 */
final class TombstoneRows {

  /** The mandatory columns of each table. The first column is 0 only in a tombstone. */
  private static final Map<IgniteTable, Tuple> COLUMNS =
      Map.of(
          IgniteTable.MQ_ROW, Tuple.create().set("version", 0L).set("row_value", new byte[0]),
          IgniteTable.MQ_DECISION,
              Tuple.create()
                  .set("state", 0)
                  .set("queue_offset", 0L)
                  .set("store_position", 0L)
                  .set("decided_ms", 0L),
          IgniteTable.MQ_HOLD, holdColumns());

  private TombstoneRows() {}

  static boolean areUsedIn(IgniteTable table) {
    return COLUMNS.containsKey(table);
  }

  static Tuple forKey(IgniteTable table, Tuple key) {
    Tuple row = Tuple.copy(Objects.requireNonNull(COLUMNS.get(table)));
    for (int i = 0; i < key.columnCount(); i++) {
      row.set(key.columnName(i), key.value(i));
    }
    return row;
  }

  static boolean isTombstone(IgniteTable table, Tuple row) {
    Tuple columns = COLUMNS.get(table);
    return columns != null && Objects.equals(row.value(columns.columnName(0)), columns.value(0));
  }

  private static Tuple holdColumns() {
    Tuple row = Tuple.create().set("kind", 0).set("attributes", new byte[0]);
    List.of("queue_id", "size_bytes", "flag", "system_flag", "reconsume_times", "body_crc")
        .forEach(column -> row.set(column, 0));
    List.of("wake_at_ms", "held_at_ms", "born_ms", "prepared_offset")
        .forEach(column -> row.set(column, 0L));
    List.of("born_host", "store_host", "properties").forEach(column -> row.set(column, ""));
    return row;
  }
}

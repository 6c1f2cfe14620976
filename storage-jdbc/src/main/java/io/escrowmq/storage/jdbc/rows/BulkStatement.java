package io.escrowmq.storage.jdbc.rows;

import io.escrowmq.database.store.rows.MessageRow;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A statement for many rows at once, in several forms.
 *
 * @param byRow standard SQL with one parameter per column, executed once per row in a batch
 * @param fromArrays SQL with {@code %s} for the source of the rows (a table {@code v} with the
 *     columns {@code a0, a1, ...}), for databases that accept columns as arrays
 * @param target the table and its columns in parentheses, if PostgreSQL's {@code COPY} can be used,
 *     which requires that the values' types match the columns exactly
 * @param types the types of the parameters
 */
public record BulkStatement(
    String byRow, String fromArrays, Optional<String> target, List<ColumnType> types) {

  private static final String INSERT_INTO = "insert into ";

  /** Finds the hold {@code a3} through the primary key, the only index with this order. */
  private static final String HOLD_BY_KEY =
      " from mq_hold where hold_id between a3 and a3 order by hold_id limit 1";

  public static final BulkStatement INSERT_QUEUE =
      insert(
          "mq_queue",
          "queue_id int4, topic text, queue_no int4, min_offset int8, next_if_empty int8");

  /** Raises a queue's minimum offset. Parameters: minimum offset, next offset, queue id. */
  public static final BulkStatement TRIM_QUEUE =
      new BulkStatement(
          "update mq_queue set min_offset = ?, next_if_empty = ? where queue_id = ?",
          "update mq_queue q set min_offset = a0, next_if_empty = a1 from (select l.place, v.* from %s cross join lateral"
              + " (select ctid as place from mq_queue where queue_id = a2 offset 0) l) as w where q.ctid = w.place",
          Optional.empty(),
          List.of(ColumnType.LONG, ColumnType.LONG, ColumnType.INT));

  public static final BulkStatement INSERT_MESSAGE =
      copied(
          "mq_message",
          "queue_id int4, queue_offset int8, position int8, store_ms int8, "
              + MessageRow.DEFINITION);

  /**
   * The join with which {@link #RELEASE} finds holds through the index, regardless of the planner's
   * estimates. Not valid in MariaDB.
   */
  public static final String EACH_HOLD = "cross join lateral (select *" + HOLD_BY_KEY + ") h";

  /**
   * Copies a held message from {@code mq_hold} to {@code mq_message} within the database.
   * Parameters: offset, position, store time, hold id.
   */
  public static final BulkStatement RELEASE =
      new BulkStatement(
          "insert into mq_message (queue_id, queue_offset, position, store_ms, "
              + columns()
              + ") select queue_id, ?, ?, ?, "
              + columns()
              + " from mq_hold where hold_id = ?",
          "insert into mq_message (queue_id, queue_offset, position, store_ms, "
              + columns()
              + ") select h.queue_id, a0, a1, a2, "
              + columns()
              + " from %s "
              + EACH_HOLD,
          Optional.empty(),
          List.of(ColumnType.LONG, ColumnType.LONG, ColumnType.LONG, ColumnType.UUID));

  public static final BulkStatement INSERT_KEY =
      copied("mq_message_key", "key_hash int8, position int8");

  public static final BulkStatement INSERT_HOLD =
      insert(
          "mq_hold",
          "hold_id uuid, kind int4, wake_at_ms int8, held_at_ms int8, attributes bytea,"
              + " queue_id int4, "
              + MessageRow.DEFINITION);

  public static final BulkStatement DELETE_HOLD = delete("mq_hold", "hold_id", ColumnType.UUID);

  /** Updates a hold. Parameters: kind, wake-up time, attributes, hold id. */
  public static final BulkStatement RESCHEDULE =
      new BulkStatement(
          "update mq_hold set kind = ?, wake_at_ms = ?, attributes = ? where hold_id = ?",
          "update mq_hold h set kind = a0, wake_at_ms = a1, attributes = a2 from (select l.place,"
              + " v.* from %s cross join lateral (select ctid as place"
              + HOLD_BY_KEY
              + ") l) as w where h.ctid = w.place",
          Optional.empty(),
          List.of(ColumnType.INT, ColumnType.LONG, ColumnType.BYTES, ColumnType.UUID));

  public static final BulkStatement DELETE_DECISION =
      delete("mq_decision", "hold_id", ColumnType.UUID);

  public static final BulkStatement INSERT_DECISION =
      insert(
          "mq_decision",
          "hold_id uuid, state int4, queue_offset int8, position int8, decided_ms int8");

  private static final List<ColumnType> ROW_TYPES =
      List.of(ColumnType.TEXT, ColumnType.BYTES, ColumnType.BYTES, ColumnType.LONG);

  public static final BulkStatement PUT_ROW =
      new BulkStatement(
          "merge into mq_row (table_name, row_key, row_value, version) key (table_name, row_key)"
              + " values (?, ?, ?, ?)",
          "insert into mq_row (table_name, row_key, row_value, version) select a0, a1, a2, a3 from"
              + " %s on conflict (table_name, row_key) do update set row_value ="
              + " excluded.row_value, version = excluded.version",
          Optional.empty(),
          ROW_TYPES);

  public static final BulkStatement DELETE_ROW =
      new BulkStatement(
          "delete from mq_row where table_name = ? and row_key = ?",
          "delete from mq_row where (table_name, row_key) in (select a0, a1 from %s)",
          Optional.empty(),
          List.of(ColumnType.TEXT, ColumnType.BYTES));

  /** Returns the same insert for a partition of the table. */
  public BulkStatement into(String part) {
    return new BulkStatement(
        withTable(byRow, INSERT_INTO.length(), part),
        withTable(fromArrays, INSERT_INTO.length(), part),
        target.map(table -> withTable(table, 0, part)),
        types);
  }

  private static String withTable(String sql, int nameAt, String table) {
    return sql.substring(0, nameAt) + table + sql.substring(sql.indexOf(' ', nameAt));
  }

  private static BulkStatement copied(String table, String definition) {
    BulkStatement inserted = insert(table, definition);
    String target = table + " (" + String.join(", ", ColumnList.of(definition).names()) + ")";
    return new BulkStatement(
        inserted.byRow, inserted.fromArrays, Optional.of(target), inserted.types);
  }

  private static BulkStatement insert(String table, String definition) {
    ColumnList columnList = ColumnList.of(definition);
    int count = columnList.names().size();
    String into = INSERT_INTO + table + " (" + String.join(", ", columnList.names()) + ") ";
    String marks = String.join(", ", Collections.nCopies(count, "?"));
    String aliases =
        IntStream.range(0, count).mapToObj(i -> "a" + i).collect(Collectors.joining(", "));
    return new BulkStatement(
        into + "values (" + marks + ")",
        into + "select " + aliases + " from %s",
        Optional.empty(),
        columnList.types());
  }

  private static BulkStatement delete(String table, String column, ColumnType type) {
    return new BulkStatement(
        "delete from " + table + " where " + column + " = ?",
        "delete from "
            + table
            + " where ctid = any(array(select ctid from "
            + table
            + " where "
            + column
            + " = any(array(select a0 from %s)) order by "
            + column
            + "))",
        Optional.empty(),
        List.of(type));
  }

  private static String columns() {
    return String.join(", ", MessageRow.COLUMNS);
  }
}

package io.escrowmq.storage.ignite;

import java.util.List;
import org.apache.ignite.table.Tuple;

/**
 * The tables of {@code schema.sql}, with the columns of their primary keys after {@code store}. A
 * row refers only to rows of earlier tables.
 */
enum IgniteTable {
  MQ_QUEUE("queue_id"),
  MQ_BODY("body_id"),
  MQ_MESSAGE("queue_id", "queue_offset"),
  MQ_MESSAGE_KEY("key_hash", "store_position"),
  MQ_POSITION("block"),
  MQ_TRIM("queue_id", "end_offset"),
  MQ_HOLD("hold_id"),
  MQ_HOLD_COUNT("kind", "topic"),
  MQ_DECISION("hold_id"),
  MQ_ROW("table_name", "row_key"),
  MQ_REDO("redo_id", "part"),
  MQ_LEASE("shard"),
  MQ_SERVER("slot"),
  MQ_STORE;

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
  private final List<String> keyColumns;

  IgniteTable(String... keyColumns) {
    this.keyColumns = List.of(keyColumns);
  }

  List<String> keyColumns() {
    return keyColumns;
  }

  /** Whether a key is used for one row only, which never changes. */
  boolean isWriteOnce() {
    return this == MQ_BODY || this == MQ_MESSAGE || this == MQ_MESSAGE_KEY;
  }

  /** Returns a primary key, to which the caller may add the other columns. */
  Tuple key(String store, Object... values) {
    Tuple key = Tuple.create().set("store", store);
    for (int i = 0; i < values.length; i++) {
      key.set(keyColumns.get(i), values[i]);
    }
    return key;
  }
}

package io.escrowmq.storage.jdbc.database;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jdbi.v3.core.Handle;

/**
 * Schema version 2 on PostgreSQL, in which the index {@code mq_row_newest} replaces the primary key
 * of {@code mq_row}; {@link io.escrowmq.storage.jdbc.rows.PostgresRowStatements} gives the reason.
 * The rows stay the same, and this release works with both versions. Earlier releases need the
 * primary key for their upserts, so they refuse version 2.
 */
final class PostgresRowIndex {
  static final int SCHEMA_VERSION = 2;

  private static final String CREATE =
      "create unique index %sif not exists mq_row_newest on %smq_row (table_name, row_key, version desc)";

  /**
   * A table in a publication accepts updates only if it has a replica identity. Setting the
   * identity also fails, and so keeps the primary key, unless the index is valid.
   */
  private static final String SWITCH =
      "alter table %1$smq_row replica identity using index mq_row_newest;"
          + " alter table %1$smq_row drop constraint if exists mq_row_pkey;"
          + " insert into %1$smq_schema (version) values ("
          + SCHEMA_VERSION
          + ") on conflict do nothing";

  /** Converts tables that have just been created. */
  static final String FOR_EMPTY_TABLES = CREATE.formatted("", "") + "; " + SWITCH.formatted("");

  private PostgresRowIndex() {}

  /** Returns the remaining statements of the conversion, during which writes continue. */
  static List<String> statements(Handle handle, String schema) {
    if (isValid(handle, "mq_row_pkey").isEmpty()) {
      return List.of();
    }
    List<String> statements = new ArrayList<>();
    Optional<Boolean> valid = isValid(handle, "mq_row_newest");
    if (!valid.orElse(true)) {
      statements.add("drop index concurrently if exists " + schema + ".mq_row_newest");
    }
    if (!valid.orElse(false)) {
      statements.add(CREATE.formatted("concurrently ", schema + "."));
    }
    statements.add(PostgresIndexes.withLockTimeout(SWITCH.formatted(schema + ".")));
    return List.copyOf(statements);
  }

  /** Returns empty if the table has no such index. */
  private static Optional<Boolean> isValid(Handle handle, String index) {
    return handle
        .select(
            "select indisvalid from pg_index where indexrelid = to_regclass(?) and indrelid = 'mq_row'::regclass",
            index)
        .mapTo(boolean.class)
        .findFirst();
  }
}

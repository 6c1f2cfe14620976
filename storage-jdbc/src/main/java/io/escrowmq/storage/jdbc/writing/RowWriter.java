package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.database.store.writing.GroupOverlay.RowKey;
import io.escrowmq.database.store.writing.GroupOverlay.RowState;
import io.escrowmq.storage.jdbc.database.SqlDialect;
import io.escrowmq.storage.jdbc.rows.BulkStatement;
import io.escrowmq.storage.jdbc.rows.PostgresRowStatements;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Adds changes of {@code mq_row} to a pipeline, in the form that the dialect needs. */
record RowWriter(StatementPipeline pipeline, SqlDialect dialect, DeletedRowVersions deletedRows) {

  /** Inserts or replaces rows, which must have values. */
  void put(Map<RowKey, RowState> states) throws SQLException {
    List<@Nullable Object[]> rows = new ArrayList<>();
    states.forEach((key, row) ->
        rows.add(columns(key, Objects.requireNonNull(row.value).toArray(), row.version)));
    if (dialect.seeksNewestRowVersion()) {
      pipeline.add(PostgresRowStatements.PUT, rows);
    } else {
      pipeline.add(BulkStatement.PUT_ROW, rows, StatementPipeline.ANY_COUNT);
    }
  }

  void delete(List<RowKey> keys, int expectedCount) throws SQLException {
    List<@Nullable Object[]> rows = new ArrayList<>();
    keys.forEach(key -> rows.add(columns(key)));
    pipeline.add(
        dialect.seeksNewestRowVersion() ? PostgresRowStatements.DELETE : BulkStatement.DELETE_ROW,
        rows,
        expectedCount);
  }

  private @Nullable Object[] columns(RowKey key, Object... others) {
    List<Object> columns = new ArrayList<>(List.of(key.table(), key.key().toArray()));
    if (dialect.seeksNewestRowVersion()) {
      columns.add(deletedRows.minVersion(key));
    }
    Collections.addAll(columns, others);
    return columns.toArray();
  }
}

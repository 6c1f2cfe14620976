package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.database.store.KeyRanges;
import io.escrowmq.database.store.writing.GroupOverlay.RowKey;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.storage.jdbc.database.SqlDialect;
import io.escrowmq.storage.jdbc.rows.ColumnType;
import io.escrowmq.storage.jdbc.rows.PostgresRowStatements;
import java.util.Collection;
import java.util.Optional;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.statement.Query;

/**
 * Creates the queries of {@code mq_row} for the writer and for readers, in the form that the
 * dialect needs.
 *
 * @param sqlTable the table's name, with its schema if it belongs to another shard
 */
public record RowQueries(SqlDialect dialect, String sqlTable, DeletedRowVersions deletedRows) {
  private static final String GET_ALL =
      "select <columns> from <rows> where table_name = ? and <oneOf>";
  private static final String SCAN =
      """
      select row_key, row_value, version from <rows>
      where table_name = :table and row_key <above> :from <below>
      order by row_key fetch first :limit rows only\
      """;
  private static final String NEXT_NAME =
      """
      select table_name from <rows> where table_name > :table
      order by table_name fetch first 1 rows only\
      """;

  /** Selects the given columns of the rows with these keys, of which there must be at least one. */
  public Query byKeys(Handle handle, String columns, String table, Collection<Bytes> keys) {
    byte[][] values = keys.stream().map(Bytes::toArray).toArray(byte[][]::new);
    if (!dialect.seeksNewestRowVersion()) {
      Query query = query(handle, GET_ALL).define("columns", columns).bind(0, table);
      // H2 uses the second column of an index only for an equality.
      return values.length == 1
          ? query.define("oneOf", "row_key = ?").bind(1, values[0])
          : dialect.bindOneOf(query, 1, "row_key", ColumnType.BYTES, values);
    }
    Long[] minVersions =
        keys.stream()
            .map(key -> deletedRows.minVersion(new RowKey(table, key)))
            .toArray(Long[]::new);
    return query(handle, PostgresRowStatements.GET_ALL)
        .define("columns", columns)
        .bind("table", table)
        .bind("keys", ColumnType.BYTES.array(values))
        .bind("minVersions", ColumnType.LONG.array(minVersions));
  }

  /** Selects the rows of {@link io.escrowmq.spi.storage.Tables#scan}, in no defined order. */
  public Query page(Handle handle, String table, Bytes prefix, Optional<Bytes> after, int limit) {
    Optional<Bytes> previous = after.filter(key -> key.compareTo(prefix) >= 0);
    Optional<Bytes> end = KeyRanges.successor(prefix);
    Query query =
        query(handle, dialect.seeksNewestRowVersion() ? PostgresRowStatements.SCAN : SCAN)
            .define("above", previous.isPresent() ? ">" : ">=")
            .define("below", end.isPresent() ? "and row_key < :end" : "")
            .bind("table", table)
            .bind("from", previous.orElse(prefix).toArray())
            .bind("limit", limit);
    return end.isPresent() ? query.bind("end", end.get().toArray()) : query;
  }

  /** Selects the next name of a table with rows. */
  public Query nameAfter(Handle handle, String table) {
    return query(handle, NEXT_NAME).bind("table", table);
  }

  private Query query(Handle handle, String sql) {
    return handle.createQuery(sql).define("rows", sqlTable);
  }
}

package io.escrowmq.storage.jdbc.rows;

import java.util.List;
import java.util.Optional;

/**
 * The statements for {@code mq_row} on PostgreSQL, which keeps every old version of a row while a
 * snapshot is open. The index {@code mq_row_newest} sorts the versions of a key newest first, and
 * each statement stops at the first visible one. An upsert, a unique check of the key alone and a
 * plain range scan would visit them all.
 *
 * <p>The statements are also correct with the primary key of schema version 1. A <em>minimum
 * version</em> is a lower bound of the row's version, which skips the versions of a deleted row.
 */
public final class PostgresRowStatements {
  private static final String NEWEST =
      " from mq_row where table_name = a0 and row_key = a1 and version >= a2 limit 1";

  /**
   * Updates or inserts rows, and selects one row for each. Keys stay unique because the store has
   * one writer. Parameters: table, key, minimum version, value, version.
   */
  public static final BulkStatement PUT =
      fromArrays(
          "with put as materialized (select v.*, (select ctid"
              + NEWEST
              + ") as place from %s),"
              + " updated as (update mq_row r set row_value = a3, version = a4 from put"
              + " where r.ctid = put.place returning 1),"
              + " inserted as (insert into mq_row (table_name, row_key, row_value, version)"
              + " select a0, a1, a3, a4 from put where place is null returning 1)"
              + " select from updated union all select from inserted",
          ColumnType.TEXT,
          ColumnType.BYTES,
          ColumnType.LONG,
          ColumnType.BYTES,
          ColumnType.LONG);

  /** Parameters: table, key, minimum version. */
  public static final BulkStatement DELETE =
      fromArrays(
          "delete from mq_row where ctid = any(array(select (select ctid" + NEWEST + ") from %s))",
          ColumnType.TEXT,
          ColumnType.BYTES,
          ColumnType.LONG);

  /**
   * Selects the rows with the given keys. The subquery around the keys keeps the plan cached, as in
   * {@link ArrayRows#inSelectList}.
   */
  public static final String GET_ALL =
      """
      select <columns> from (select unnest((select cast(:keys as bytea[]))) as wanted,
        unnest(cast(:minVersions as int8[])) as min_version) v
      cross join lateral (select * from <rows>
        where table_name = :table and row_key = wanted and version >= min_version limit 1) r\
      """;

  /** Selects the first rows of a key range, in no defined order, with one index search for each. */
  public static final String SCAN =
      """
      with recursive page as (
        (select 1 as n, row_key, row_value, version from <rows>
         where table_name = :table and row_key <above> :from <below> order by row_key limit 1)
        union all
        select n + 1, r.* from page cross join lateral (select row_key, row_value, version from <rows>
         where table_name = :table and row_key > page.row_key <below> order by row_key limit 1) r
        where :limit > n)
      select row_key, row_value, version from page where :limit >= n\
      """;

  private PostgresRowStatements() {}

  /** PostgreSQL's dialect never executes a statement row by row. */
  private static BulkStatement fromArrays(String sql, ColumnType... types) {
    return new BulkStatement("", sql, Optional.empty(), List.of(types));
  }
}

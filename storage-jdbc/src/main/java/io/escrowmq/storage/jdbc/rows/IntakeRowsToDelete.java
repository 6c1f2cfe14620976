package io.escrowmq.storage.jdbc.rows;

import io.escrowmq.spi.storage.MovedRows;
import java.sql.SQLException;
import org.jdbi.v3.core.Handle;

/**
 * Rows of an intake table that are deleted in the same transaction that stores their messages.
 *
 * @param table the qualified name of the table
 * @param rows the ids of committed rows, and their newest enqueue time. The ids alone are not
 *     enough: after a failover, the writer may retry the batch on a promoted standby that has
 *     assigned the same ids to newer rows
 */
public record IntakeRowsToDelete(String table, MovedRows rows) {

  /**
   * Deletes the rows.
   *
   * @throws SQLException classified as {@code SqlFailure.REFUSED} if a row is missing or locked;
   *     the writer never waits for a lock
   */
  public void delete(Handle handle) throws SQLException {
    String sql =
        ("with free as (select id from %1$s where id = any(?) and enqueued_at_ms <= ? for update"
                + " skip locked) delete from %1$s as taken using free where taken.id = free.id")
            .formatted(table);
    int deleted = handle.execute(sql, ColumnType.LONG.array(rows.ids().toArray()), rows.newestMs());
    int expected = rows.ids().size();
    if (deleted != expected) {
      throw new SQLException(
          expected - deleted + " of " + expected + " rows of " + table + " are gone or locked",
          "22000");
    }
  }
}

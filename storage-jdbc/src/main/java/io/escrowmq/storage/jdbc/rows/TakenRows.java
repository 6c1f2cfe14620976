package io.escrowmq.storage.jdbc.rows;

import io.escrowmq.spi.storage.MovedRows;
import java.sql.SQLException;
import org.jdbi.v3.core.Handle;

/**
 * Rows of an intake table that go in the same transaction in which their messages come.
 *
 * @param table its name as it stands in statements
 * @param rows committed ones. The writer repeats a batch on a new connection, which may lead to a
 *     replica that gave their ids to others
 */
public record TakenRows(String table, MovedRows rows) {

  /**
   * Removes the rows.
   *
   * @throws SQLException that the work is {@code SqlFailure.REFUSED}, if one is gone or locked: the
   *     writer waits for nobody's lock
   */
  public void take(Handle handle) throws SQLException {
    String sql =
        ("with free as (select id from %1$s where id = any(?) and enqueued_at_ms <= ? for update"
                + " skip locked) delete from %1$s as taken using free where taken.id = free.id")
            .formatted(table);
    int taken = handle.execute(sql, ColumnType.LONG.array(rows.ids().toArray()), rows.newestMs());
    int wanted = rows.ids().size();
    if (taken != wanted) {
      throw new SQLException(
          wanted - taken + " of " + wanted + " rows of " + table + " are gone or locked");
    }
  }
}

package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.spi.storage.MovedRows;
import io.escrowmq.storage.jdbc.rows.ColumnType;
import java.sql.SQLException;
import org.jdbi.v3.core.Handle;

/** Deletes intake rows in the transaction that stores their messages. */
final class IntakeRowDeleter {

  private IntakeRowDeleter() {}

  /**
   * Deletes the rows.
   *
   * @throws SQLException classified as {@code SqlFailure.REFUSED} if a row is missing or locked;
   *     the writer never waits for a lock
   */
  static void delete(Handle handle, String table, MovedRows rows) throws SQLException {
    String sql =
        ("delete from %1$s where id = any(array(select id from %1$s where id = any(?)"
                + " and enqueued_at_ms <= ? for update skip locked))")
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

package io.escrowmq.receiver.internal;

import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.PooledConnections.Reset;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.ConfirmedCommit;
import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.Sql;
import io.escrowmq.tables.internal.WorkTransaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.Callable;

/** The statements with which one rebuild empties a group's inbox, together with its data. */
public record RebuildRows(TableSchema schema, String group, long id) {

  /**
   * Clears the group in the connection's open transaction, unless an instance has done so for this
   * rebuild. Waits for an instance that is doing so.
   *
   * @param clearData runs the application's action in the same transaction
   * @return false if the group was cleared before
   */
  public boolean clear(Connection connection, Callable<?> clearData) throws Exception {
    Dialect dialect = Dialect.of(connection);
    String insert =
        "insert into "
            + inbox()
            + " (consumer_group, message_key, processed_at_ms) values (?, ?, ?)";
    try (Reset _ = WorkTransaction.suspendTimeout(connection)) {
      if (!dialect.tryInsert(connection, insert, marker(), group, Long.MAX_VALUE)) {
        ConfirmedCommit.coverReads(connection);
        return false;
      }
      Sql sql = Sql.on(connection);
      sql.update("delete from " + inbox() + ofGroup(dialect), group, group);
      // A checkpoint that names a deleted row would look like a cleaned inbox after a restore.
      String checkpoints = schema.qualify(ApplicationTable.INBOX_CHECKPOINT);
      sql.update(
          "update " + checkpoints + " set message_key = null" + ofGroup(dialect), group, group);
      clearData.call();
      verify(connection, dialect);
      return true;
    }
  }

  /**
   * An instance that has lost its brokers may have committed a message meanwhile. Its effects may
   * have been cleared, although its inbox row would skip the message.
   */
  private void verify(Connection connection, Dialect dialect) throws SQLException {
    String count = "select count(*) from " + inbox();
    String own = " where consumer_group = ? and message_key = ?";
    Sql sql = Sql.on(connection);
    if (!sql.query(count + own, row -> row.getLong(1), marker(), group).contains(1L)
        || !sql.query(count + ofGroup(dialect), row -> row.getLong(1), group, group).contains(0L)) {
      throw new SQLException(
          "the transaction was rolled back after a caught error, or a message was processed meanwhile",
          "40000");
    }
  }

  private String marker() {
    return "%REBUILD%" + id;
  }

  private String inbox() {
    return schema.qualify(ApplicationTable.INBOX);
  }

  /** The first condition selects the index, and the second spares the rows of equated names. */
  private static String ofGroup(Dialect dialect) {
    return " where consumer_group = ? and %s = %s"
        .formatted(dialect.exact("consumer_group"), dialect.exact("?"));
  }
}

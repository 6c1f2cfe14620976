package io.escrowmq.inbox;

import io.escrowmq.tables.PostgresTransactionMark;
import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The rows that {@link Inbox#insertEach} has written in an open transaction. Immutable. */
public final class InboxBatch {
  /** The SQLSTATE class "transaction rollback". */
  private static final String ROLLED_BACK = "40000";

  private static final String ADVICE =
      ", so the message has not been processed. This happens when the work catches an SQL error"
          + " and continues: let the error propagate, or avoid it";

  private final String table;
  private final List<InboxEntry> written;
  private final Set<String> newKeys;
  private final long processedAtMs;
  private final @Nullable PostgresTransactionMark mark;

  InboxBatch(
      String table,
      List<InboxEntry> written,
      long processedAtMs,
      @Nullable PostgresTransactionMark mark) {
    this.table = table;
    this.written = written;
    this.newKeys = Set.copyOf(written.stream().map(InboxEntry::messageKey).toList());
    this.processedAtMs = processedAtMs;
    this.mark = mark;
  }

  /** Returns the keys of the messages that are not duplicates, in no particular order. */
  public Set<String> newKeys() {
    return newKeys;
  }

  /**
   * Verifies that the transaction still contains the rows. Call it as the last statement before the
   * commit, because a commit also returns normally if the database has rolled the transaction back:
   * PostgreSQL does so after any SQL error, and MariaDB, MySQL and H2 after a deadlock. On
   * PostgreSQL 14 and later, the check of an intact transaction needs no round trip.
   *
   * @throws SQLException if the transaction must not commit; roll it back, and let the message be
   *     redelivered
   */
  public void verify(Connection connection) throws SQLException {
    if (written.isEmpty() || (mark != null && mark.isIntact())) {
      return;
    }
    InboxEntry entry = written.getFirst(); // a rollback removes all rows
    boolean present;
    try {
      Object[] values = {entry.group(), entry.messageKey(), processedAtMs};
      present =
          Sql.on(connection).query(query(connection), row -> row.getLong(1), values).contains(1L);
    } catch (SQLException e) {
      if (!"25P02".equals(e.getSQLState())) { // PostgreSQL: in_failed_sql_transaction
        throw e;
      }
      throw new SQLException(rolledBack(), ROLLED_BACK, e);
    }
    if (!present) {
      throw new SQLException(rolledBack(), ROLLED_BACK);
    }
  }

  /**
   * Returns the query that counts a row. The query also compares the timestamp, because another
   * delivery may have written a row with the same key after a rollback.
   */
  private String query(Connection connection) throws SQLException {
    Dialect dialect = Dialect.of(connection);
    String count =
        "select count(*) from "
            + table
            + " where consumer_group = ? and message_key = ? and processed_at_ms = ?";
    // In a serializable PostgreSQL transaction, the query does not read the table, because that
    // read would make the transactions of different messages conflict. The query still detects an
    // aborted transaction, in which every statement fails. A lost mark is rare and suggests a
    // rollback, so the table is then read at every level.
    return dialect == Dialect.POSTGRESQL && mark == null
        ? "select case when current_setting('transaction_isolation') = 'serializable' then 1 else ("
            + count
            + ") end"
        : count + dialect.withoutSnapshot();
  }

  private String rolledBack() {
    return "the transaction of the message "
        + written.getFirst().messageKey()
        + " was rolled back"
        + ADVICE;
  }
}

package io.escrowmq.journal;

import static io.escrowmq.tables.PooledConnections.withAutoCommit;

import io.escrowmq.inbox.Work;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.JournalTable;
import io.escrowmq.tables.internal.WorkTransaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;

/**
 * Gives a final answer to whether a local transaction committed, even while it is still running or
 * after its process has died. A transaction that sends messages writes a row {@code 'C'} under its
 * key, which is committed together with its other changes. A check-back inserts a row {@code 'R'}
 * unless a row exists, and then reads the row. The primary key makes the check-back wait for a
 * transaction that has written its row, and makes a transaction that has not written it yet fail.
 *
 * <p>Keys are compared exactly. A table whose collation equates two keys, such as {@code a} and
 * {@code A}, has room for only one of them: the transaction of the other cannot commit, and its
 * check-backs get no outcome until the first row is deleted or the collation is corrected.
 *
 * <p>A server can also query this table directly; see {@code docs/reference/transactions.md}.
 * Immutable and thread-safe. Supports PostgreSQL, MariaDB, MySQL and H2.
 */
public final class Journal {

  /** The maximum length of a key, in characters. */
  public static final int MAX_CHARACTERS = 64;

  private final TableSchema schema;

  private Journal(TableSchema schema) {
    this.schema = schema;
  }

  /** Returns a journal that uses the table {@code escrow_tx} in the connection's default schema. */
  public static Journal create() {
    return new Journal(TableSchema.DEFAULT);
  }

  /**
   * Returns a journal that uses the table {@code escrow_tx} in the given schema.
   *
   * @throws IllegalArgumentException if the name is not a plain identifier
   */
  public static Journal inSchema(String schema) {
    return new Journal(TableSchema.of(Objects.requireNonNull(schema)));
  }

  /** Returns the script that creates the table, for all supported databases. */
  public static String ddl() {
    // The other databases take the collations in this script for comments.
    return Dialect.ddl("MariaDB", ApplicationTable.JOURNAL);
  }

  /**
   * Writes the row {@code 'C'} in the open transaction. Call this method just before the commit,
   * because check-backs for the key wait from this call until the transaction ends. If the
   * application catches SQL errors within the transaction, use {@link #committing(Connection,
   * String, Work)}.
   *
   * @param connection the connection with the open transaction
   * @param key the transaction's key, 1 to 64 characters; it must never be reused
   * @throws LateCommitException if the transaction may no longer commit; roll it back
   * @throws SQLException if the database fails; roll the transaction back
   */
  public void committing(Connection connection, String key) throws SQLException {
    check(connection, key);
    JournalTable table = tableOf(connection);
    if (!table.tryInsert(key)) {
      throw new LateCommitException(key, table.conflict(key).orElse(null));
    }
  }

  /**
   * Runs the work, and records that the transaction commits. Unlike {@code committing(Connection,
   * String)}, also fails if the work has caught an SQL error after which the database rolled the
   * transaction back. MariaDB, MySQL and H2 roll back after a deadlock, and silently run later
   * statements in a new transaction. Commit if this method returns, and roll back if it throws.
   *
   * @param connection a connection with auto-commit off
   * @param key the transaction's key, 1 to 64 characters; it must never be reused
   * @param work all changes of the transaction. Except on PostgreSQL, check-backs wait for the work
   * @throws LateCommitException if the transaction may no longer commit
   * @throws SQLException if the database fails or has rolled the transaction back
   */
  public <X extends Exception> void committing(Connection connection, String key, Work<X> work)
      throws X, SQLException {
    check(connection, key);
    if (Dialect.of(connection) == Dialect.POSTGRESQL) {
      // On PostgreSQL, writing the row after the work detects a caught error, because every
      // statement fails in an aborted transaction.
      work.on(WorkTransaction.guard(connection));
      committing(connection, key);
      return;
    }
    committing(connection, key);
    work.on(WorkTransaction.guard(connection));
    if (!tableOf(connection).hasOwnRow(key)) {
      throw new SQLException(
          "the transaction "
              + key
              + " was rolled back while its work continued. This happens when the work catches an"
              + " SQL error such as a deadlock: let the error propagate",
          "40000");
    }
  }

  private static void check(Connection connection, String key) throws SQLException {
    if (key.isEmpty() || key.length() > MAX_CHARACTERS) {
      throw new IllegalArgumentException("a key must have 1 to 64 characters, not " + key.length());
    }
    if (connection.getAutoCommit()) {
      throw new IllegalStateException(
          "auto-commit is on, so the journal row would not be part of the transaction:"
              + " switch auto-commit off");
    }
  }

  /**
   * Determines whether the transaction committed. The answer is final, because a transaction
   * without a row is recorded as rolled back and can then no longer commit.
   *
   * @return empty if the outcome cannot be determined now, because the transaction is about to
   *     commit, the database is busy, or the table equates the key with another one; retry later
   * @throws SQLException if the database does not respond, is read-only or rejects the statements
   */
  public Optional<Boolean> hasCommitted(DataSource database, String key) throws SQLException {
    return withAutoCommit(database, connection -> hasCommitted(connection, key));
  }

  /**
   * Like {@link #hasCommitted(DataSource, String)}, on a connection without an open transaction.
   */
  public Optional<Boolean> hasCommitted(Connection connection, String key) throws SQLException {
    return tableOf(connection).settle(key);
  }

  /**
   * Deletes the rows of transactions that will get no more check-backs, because the server
   * acknowledged their decision before its oldest backup. A restored server asks again, and a
   * missing row then rolls a committed transaction back.
   */
  public void forget(DataSource database, Collection<String> keys) throws SQLException {
    withAutoCommit(database, connection -> tableOf(connection).deleteObsolete(List.copyOf(keys)));
  }

  private JournalTable tableOf(Connection connection) throws SQLException {
    return new JournalTable(schema, connection);
  }
}

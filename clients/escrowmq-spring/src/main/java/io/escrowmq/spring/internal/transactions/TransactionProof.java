package io.escrowmq.spring.internal.transactions;

import io.escrowmq.tables.PooledConnections;
import io.escrowmq.tables.PooledConnections.Action;
import io.escrowmq.tables.PostgresDriverState;
import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Asks the database whether a transaction is still whole. A commit returns normally even after the
 * database has rolled the transaction back, and a driver or the application may have caught the
 * error. Confined to the transaction's thread.
 *
 * <ul>
 *   <li>PostgreSQL aborts the transaction after any error, and reports that state to the driver.
 *       After a rollback that the proxy has not seen, the transaction has another start time.
 *   <li>MariaDB and MySQL roll back after a deadlock, and run later statements in a new
 *       transaction. A savepoint from the beginning, or the row of a listener or step, is then
 *       missing.
 *   <li>Other databases have no such proof for senders, so their error of the class 40 counts.
 * </ul>
 */
final class TransactionProof {
  private static final String SAVEPOINT = "savepoint escrowmq_unbroken";

  private static final String START_TIME = "select extract(epoch from now())::text";

  /** Usually undoes only its statement, although Connector/J gives it the SQLSTATE 40001. */
  private static final int LOCK_WAIT_TIMEOUT = 1205;

  private final Connection connection;
  private @Nullable Dialect dialect;
  private boolean usesRow;
  private boolean hasSavepoint;
  private Optional<String> startTime = Optional.empty();
  private @Nullable SQLException end;

  private boolean used;

  /** Whether a call may have committed or rolled back without the proxy's knowledge. */
  private boolean opaque;

  /** Finds the row of a listener or step again. */
  private @Nullable Action<?> rowCheck;

  private boolean rowVerified;

  TransactionProof(Connection connection) {
    this.connection = connection;
  }

  /** Called before each statement, so that a lazy connection is not acquired earlier. */
  Dialect begin() throws SQLException {
    if (dialect == null) {
      if (PooledConnections.correctAutoCommit(connection)) {
        connection.setAutoCommit(false);
      }
      Dialect found = Dialect.of(connection);
      if (found == Dialect.MYSQL && !usesRow && !connection.getAutoCommit()) {
        execute(connection, SAVEPOINT);
        hasSavepoint = true;
      }
      dialect = found;
    }
    return dialect;
  }

  /**
   * Saves the savepoint of a transaction whose first statement writes a listener's or step's row.
   */
  void expectRow() {
    usesRow = true;
  }

  /** Called when the work has just found its row. */
  void onRowVerified(Action<?> check) {
    rowCheck = check;
    rowVerified = true;
  }

  /** Called for each statement. One that is not plain may be a script or procedure that commits. */
  void onStatement(boolean plain) {
    used = true;
    opaque |= !plain;
    rowVerified &= dialect == Dialect.POSTGRESQL;
  }

  /** Called if the application can use the connection without the proxy. */
  void onExposure() {
    used = true;
    opaque = true;
  }

  /** Called before a call with which the application can roll back unseen. */
  void rememberStart() throws SQLException {
    if (dialect == Dialect.POSTGRESQL && !usesRow && startTime.isEmpty() && abortion().isEmpty()) {
      startTime = Sql.on(connection).text(START_TIME);
    }
  }

  boolean isOpaque() {
    return opaque;
  }

  void onError(SQLException error) {
    if (dialect != Dialect.POSTGRESQL
        && String.valueOf(error.getSQLState()).startsWith("40")
        && !(dialect == Dialect.MYSQL && error.getErrorCode() == LOCK_WAIT_TIMEOUT)) {
      onEnd(error);
    }
  }

  /** Records why the transaction is no longer whole. */
  void onEnd(SQLException cause) {
    end = end == null ? cause : end;
  }

  /** Returns PostgreSQL's error if it has aborted the transaction. */
  Optional<SQLException> abortion() throws SQLException {
    return used && dialect == Dialect.POSTGRESQL ? abortionOf(connection) : Optional.empty();
  }

  static Optional<SQLException> abortionOf(Connection postgres) throws SQLException {
    if (!PostgresDriverState.isOpen(postgres)) {
      try {
        execute(postgres, "select 1");
      } catch (SQLException e) {
        return Optional.of(e);
      }
    }
    return Optional.empty();
  }

  /** Throws if the transaction is known to be broken. Usually needs no round trip. */
  void requireNoEnd() throws SQLException {
    SQLException cause = end == null ? abortion().orElse(null) : end;
    if (cause != null) {
      throw broken(cause);
    }
  }

  /** Throws unless the database still has the transaction. Only the commit may follow. */
  void verify() {
    try {
      if (hasSavepoint) {
        execute(connection, "release " + SAVEPOINT);
      } else if (rowCheck != null && (opaque || !rowVerified)) {
        rowCheck.apply(connection);
      } else if (startTime.isPresent() && !startTime.equals(Sql.on(connection).text(START_TIME))) {
        throw new SQLException("a script or the driver's own connection has ended the transaction");
      }
    } catch (SQLException e) {
      throw broken(e);
    }
  }

  /** No {@code TransactionException}, after which Spring would skip the rollback. */
  static IllegalStateException broken(SQLException cause) {
    return new IllegalStateException(
        "the transaction cannot commit, because the database has already ended it: the"
            + " application caught an SQL error such as a deadlock, rolled back, or ran a statement"
            + " that commits implicitly. Let SQL errors propagate, or run the statement in a"
            + " REQUIRES_NEW transaction. The cause: "
            + cause.getMessage(),
        cause);
  }

  private static void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }
}

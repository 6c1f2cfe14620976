package io.escrowmq.tables.internal;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.SQLWarning;
import org.jspecify.annotations.Nullable;

/**
 * Commits the transactions of senders, listeners, steps and relays. PostgreSQL answers a cancelled
 * wait for its synchronous standby with success and a warning. A failover can still undo such a
 * commit, so these methods report an unknown outcome instead.
 */
public final class ConfirmedCommit {

  /** The SQLSTATE "transaction resolution unknown". */
  public static final String UNKNOWN_OUTCOME = "08007";

  /** The source of the warning in PostgreSQL's syncrep.c. Its text depends on the locale. */
  private static final String STANDBY_ROUTINE = "SyncRepWaitForLSN";

  private static final String STANDBYS =
      "select nullif(current_setting('synchronous_standby_names', true), '')"
          + " where current_setting('transaction_read_only') = 'off'";

  private ConfirmedCommit() {}

  /** Calls {@link Connection#commit}, on any database. */
  public static void commit(Connection connection) throws SQLException {
    boolean postgres = Dialect.of(connection) == Dialect.POSTGRESQL;
    if (postgres) {
      connection.clearWarnings();
    }
    connection.commit();
    if (postgres) {
      requireConfirmed(connection.getWarnings());
    }
  }

  /**
   * Runs statements and their commit in one round trip, on PostgreSQL. After a failed statement,
   * the server skips the commit, and the caller must roll back.
   *
   * @param reader reads the results of the statements
   */
  public static <T> T withStatements(
      Connection connection,
      String statements,
      Sql.Mapper<PreparedStatement, T> reader,
      @Nullable Object... values)
      throws SQLException {
    Sql.Mapper<PreparedStatement, T> execution =
        statement -> {
          // The driver's query timeout would cancel the wait for the standby.
          statement.setQueryTimeout(0);
          statement.execute();
          requireConfirmed(statement.getWarnings());
          return reader.apply(statement);
        };
    return Sql.on(connection).run(statements + "; commit", execution, values);
  }

  /**
   * Makes the commit of a transaction that has only read wait for the standby too. Call it before
   * acting on another transaction's row, which is visible even if its commit was not confirmed.
   */
  public static void coverReads(Connection connection) throws SQLException {
    Sql sql = Sql.on(connection);
    if (Dialect.of(connection) == Dialect.POSTGRESQL && sql.text(STANDBYS).isPresent()) {
      // Only a commit with WAL waits. This write needs no privilege, and no subscriber sees it.
      sql.text("select lo_unlink(lo_create(0))");
    }
  }

  /** Throws if the warnings of a commit, or of a statement with auto-commit, show that outcome. */
  public static void requireConfirmed(@Nullable SQLWarning warnings) throws SQLException {
    for (SQLWarning warning = warnings; warning != null; warning = warning.getNextWarning()) {
      if (STANDBY_ROUTINE.equals(routineOf(warning))) {
        throw new SQLException(
            "the outcome of the commit is unknown, because the standby has not confirmed it: "
                + warning.getMessage(),
            UNKNOWN_OUTCOME,
            warning);
      }
    }
  }

  /** Uses reflection, because this library does not depend on PostgreSQL's driver. */
  private static @Nullable Object routineOf(SQLWarning warning) throws SQLException {
    if (!warning.getClass().getName().equals("org.postgresql.util.PSQLWarning")) {
      return null;
    }
    try {
      Object message = warning.getClass().getMethod("getServerErrorMessage").invoke(warning);
      return message.getClass().getMethod("getRoutine").invoke(message);
    } catch (ReflectiveOperationException e) {
      throw new SQLException("the warning of a commit cannot be read", UNKNOWN_OUTCOME, e);
    }
  }
}

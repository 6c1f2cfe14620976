package io.escrowmq.journal;

import static io.escrowmq.tables.PooledConnections.withAutoCommit;
import static io.escrowmq.tables.PooledConnections.withReadCommitted;

import io.escrowmq.inbox.Work;
import io.escrowmq.tables.SqlErrors;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.Savepoint;
import java.util.Collection;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Gives a final answer to whether a local transaction committed, even while it is still running or
 * after its process has died. A transaction that sends messages writes a row {@code 'C'} under its
 * key, which is committed together with its other changes. A check-back inserts a row {@code 'R'}
 * unless a row exists, and then reads the row. The primary key makes the check-back wait for a
 * transaction that has written its row, and makes a transaction that has not written it yet fail.
 *
 * <p>A server can also query this table directly; see {@code docs/transactions.md}. Immutable and
 * thread-safe. Supports PostgreSQL, MariaDB, MySQL and H2.
 */
public final class Journal {

  /** The maximum length of a key, in characters. */
  public static final int MAX_CHARACTERS = 64;

  /**
   * @deprecated Use {@link #MAX_CHARACTERS}.
   */
  @Deprecated public static final int MOST_CHARACTERS = MAX_CHARACTERS;

  private static final Pattern NAME = Pattern.compile("[A-Za-z_][A-Za-z0-9_]{0,62}");
  private static final int STATEMENT_SECONDS = 3;
  private static final String VALUES = "values (?, ?)";
  private static final String COMMITTED = "C";
  private static final String ROLLED_BACK = "R";
  private static final String NAMED = "J";
  private static final String NAMES = "journal:";

  private final String table;

  private Journal(String table) {
    this.table = table;
  }

  /** Returns a journal that uses the table {@code escrow_tx} in the connection's default schema. */
  public static Journal create() {
    return new Journal("escrow_tx");
  }

  /**
   * Returns a journal that uses the table {@code escrow_tx} in the given schema.
   *
   * @throws IllegalArgumentException if the name is not a plain identifier
   */
  public static Journal inSchema(String schema) {
    if (!NAME.matcher(schema).matches()) {
      throw new IllegalArgumentException(
          "the schema name '" + schema + "' may contain only letters, digits and _");
    }
    return new Journal(schema + ".escrow_tx");
  }

  /** Returns the script that creates the table, for all supported databases. */
  public static String ddl() {
    return """
    create table escrow_tx (
      tx_id      varchar(64) not null primary key,
      state      char(1)     not null,
      created_at timestamp   default current_timestamp
    );
    """;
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
    if (isPostgres(connection)) {
      // On PostgreSQL, use "on conflict" instead of a savepoint. A savepoint needs a round trip and
      // costs as much as writing the row.
      if (insert(connection, key, COMMITTED, VALUES + " on conflict do nothing") == 0) {
        throw new LateCommitException(key);
      }
      return;
    }
    Savepoint before = connection.setSavepoint();
    try {
      insert(connection, key, COMMITTED, VALUES);
    } catch (SQLException e) {
      if (!SqlErrors.isConstraintViolation(e)) {
        throw e;
      }
      // Roll back only to the savepoint, so that the caller can still read in the transaction.
      connection.rollback(before);
      LateCommitException late = new LateCommitException(key);
      late.initCause(e);
      throw late;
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
    if (isPostgres(connection)) {
      // On PostgreSQL, writing the row after the work detects a caught error, because every
      // statement fails in an aborted transaction.
      work.on(connection);
      committing(connection, key);
      return;
    }
    committing(connection, key);
    work.on(connection);
    if (!COMMITTED.equals(stateOf(connection, key))) {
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

  private static boolean isPostgres(Connection connection) throws SQLException {
    return connection.getMetaData().getDatabaseProductName().startsWith("PostgreSQL");
  }

  /**
   * Returns the name that distinguishes this journal from those of other databases. An application
   * can prefix its transaction keys with the name, to recognize check-backs for transactions of
   * another database, which this journal cannot answer. The name is a row of the table, created on
   * first use.
   *
   * @return 12 letters and digits
   * @throws SQLException if the database fails
   */
  public String name(DataSource database) throws SQLException {
    return withAutoCommit(
        database,
        connection -> {
          String known =
              text(
                  connection,
                  "select min(tx_id) from "
                      + table
                      + " where tx_id > 'journal' and tx_id < 'journam' and tx_id like ?",
                  NAMES + "%");
          if (known != null) {
            return known.substring(NAMES.length());
          }
          String name = JournalRandomness.name();
          insert(connection, NAMES + name, NAMED, VALUES);
          return name;
        });
  }

  /**
   * Whether the given name is one of this journal's. A journal has several names if more than one
   * process created one concurrently at first use.
   */
  public boolean hasName(DataSource database, String name) throws SQLException {
    return written(database, NAMES + name).isPresent();
  }

  /** Whether the journal has no row of a transaction, committed or rolled back. */
  public boolean isEmpty(DataSource database) throws SQLException {
    return withAutoCommit(
        database,
        connection ->
            text(connection, "select min(tx_id) from " + table + " where state <> ?", NAMED)
                == null);
  }

  /**
   * Returns the recorded outcome of a transaction. Unlike {@link #hasCommitted}, this method writes
   * nothing, so a transaction without a recorded outcome may still commit.
   */
  public Optional<Boolean> written(DataSource database, String key) throws SQLException {
    return withAutoCommit(database, connection -> written(connection, key));
  }

  /** Like {@link #written(DataSource, String)}, on a connection without an open transaction. */
  public Optional<Boolean> written(Connection connection, String key) throws SQLException {
    return withReadCommitted(
        connection, same -> Optional.ofNullable(stateOf(same, key)).map(COMMITTED::equals));
  }

  /**
   * Determines whether the transaction committed. The answer is final, because a transaction
   * without a row is recorded as rolled back and can then no longer commit.
   *
   * @return empty if the outcome cannot be determined now, because the transaction is about to
   *     commit or the database is busy; retry later
   * @throws SQLException if the database does not respond, is read-only or rejects the statements
   */
  public Optional<Boolean> hasCommitted(DataSource database, String key) throws SQLException {
    return withAutoCommit(database, connection -> hasCommitted(connection, key));
  }

  /**
   * Like {@link #hasCommitted(DataSource, String)}, on a connection without an open transaction.
   */
  public Optional<Boolean> hasCommitted(Connection connection, String key) throws SQLException {
    try {
      // Under repeatable read, MariaDB deadlocks here, and the select does not see the row that the
      // insert waited for.
      return withReadCommitted(connection, same -> settle(same, key));
    } catch (SQLException e) {
      if (isBusy(e)) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /**
   * Deletes the rows of transactions that will get no more check-backs, because the server
   * acknowledged their decision several minutes ago.
   */
  public void forget(DataSource database, Collection<String> keys) throws SQLException {
    withAutoCommit(
        database,
        connection -> {
          try (PreparedStatement statement =
              connection.prepareStatement("delete from " + table + " where tx_id = ?")) {
            for (String key : keys) {
              statement.setString(1, key);
              statement.addBatch();
            }
            return statement.executeBatch();
          }
        });
  }

  private @Nullable String stateOf(Connection connection, String key) throws SQLException {
    return text(connection, "select state from " + table + " where tx_id = ?", key);
  }

  /** Returns the first column of the first row. */
  private static @Nullable String text(Connection connection, String query, String parameter)
      throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(query)) {
      statement.setQueryTimeout(STATEMENT_SECONDS);
      statement.setString(1, parameter);
      try (ResultSet row = statement.executeQuery()) {
        return row.next() ? row.getString(1) : null;
      }
    }
  }

  private Optional<Boolean> settle(Connection connection, String key) throws SQLException {
    // MySQL and MariaDB let a privileged user write to a former primary, which may lack the row
    // 'C'. No user bypasses innodb_read_only, which a compatible product may not have.
    String row =
        connection.getMetaData().getDatabaseProductName().matches("MySQL|MariaDB")
            ? "select ?, ? from dual where concat(@@global.read_only) in ('0', 'OFF')"
            : VALUES;
    try {
      if (insert(connection, key, ROLLED_BACK, row) == 0) {
        throw SqlErrors.readOnly();
      }
      return Optional.of(false);
    } catch (SQLException e) {
      if (!SqlErrors.isConstraintViolation(e)) {
        throw e;
      }
    }
    return Optional.ofNullable(stateOf(connection, key)).map(COMMITTED::equals);
  }

  private int insert(Connection connection, String key, String state, String row)
      throws SQLException {
    try (PreparedStatement statement =
        connection.prepareStatement("insert into " + table + " (tx_id, state) " + row)) {
      if (!state.equals(COMMITTED)) {
        // Set a timeout, except for the row 'C': the application's transaction, which writes that
        // row, has its own timeout, and setting a timeout costs as much as writing the row.
        statement.setQueryTimeout(STATEMENT_SECONDS);
      }
      statement.setString(1, key);
      statement.setString(2, state);
      return statement.executeUpdate();
    }
  }

  /** Whether the failure is due to a transaction in flight, a deadlock or a statement timeout. */
  private static boolean isBusy(SQLException e) {
    String state = String.valueOf(e.getSQLState());
    return e instanceof SQLTimeoutException
        || state.startsWith("40") // serialization failure, deadlock
        || state.equals("57014") // PostgreSQL, H2: canceled by the statement timeout
        || state.equals("55P03") // PostgreSQL: lock not available
        || state.equals("HYT00") // H2: lock timeout
        || state.equals("70100") // MariaDB: interrupted by the statement timeout
        || e.getErrorCode() == 1205; // MariaDB: lock wait timeout
  }
}

package io.escrowmq.journal;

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
 * Says for good whether a local transaction committed, also while it is still running and after its
 * process died. A transaction that sends messages writes a row {@code 'C'} under its key, which is
 * committed with everything else it does. Who is asked about the key inserts a row {@code 'R'}
 * unless there is one, and reads what is there: the primary key makes the question wait for a
 * transaction that has written its row, and makes one that has not written it fail.
 *
 * <p>The table is the one that a server can ask by itself, see {@code docs/transactions.md}.
 * Immutable, thread-safe. PostgreSQL, MariaDB, MySQL and H2.
 */
public final class Journal {

  /** Longest key, characters. */
  public static final int MOST_CHARACTERS = 64;

  private static final Pattern NAME = Pattern.compile("[A-Za-z_][A-Za-z0-9_]{0,62}");
  private static final int STATEMENT_SECONDS = 3;
  private static final String INTEGRITY = "23";
  private static final String COMMITTED = "C";
  private static final String ROLLED_BACK = "R";
  private static final String NAMED = "J";
  private static final String NAMES = "journal:";

  private final String table;

  private Journal(String table) {
    this.table = table;
  }

  /** The table {@code escrow_tx} where the connection looks first. */
  public static Journal create() {
    return new Journal("escrow_tx");
  }

  /**
   * The table {@code escrow_tx} in a schema.
   *
   * @throws IllegalArgumentException if the name is not a plain one
   */
  public static Journal inSchema(String schema) {
    if (!NAME.matcher(schema).matches()) {
      throw new IllegalArgumentException(
          "the schema name '" + schema + "' has other characters than letters, digits and _");
    }
    return new Journal(schema + ".escrow_tx");
  }

  /** The script that creates the table, for every database named above. */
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
   * Writes down that the transaction commits, as a part of it; best as its last statement, because
   * whoever is asked about it waits from then on.
   *
   * @param connection with the open transaction
   * @param key names the transaction, 1 to 64 characters; never used again
   * @throws LateCommitException if it may not commit any more: roll back
   * @throws SQLException if the database fails: roll back
   */
  public void committing(Connection connection, String key) throws SQLException {
    if (key.isEmpty() || key.length() > MOST_CHARACTERS) {
      throw new IllegalArgumentException("a key has 1 to 64 characters, not " + key.length());
    }
    if (connection.getAutoCommit()) {
      throw new IllegalStateException(
          "the connection commits every statement by itself: switch auto-commit off");
    }
    if (connection.getMetaData().getDatabaseProductName().startsWith("PostgreSQL")) {
      // There a savepoint costs a round trip and as much as the row.
      if (insert(connection, key, COMMITTED, " on conflict do nothing") == 0) {
        throw new LateCommitException(key);
      }
      return;
    }
    Savepoint before = connection.setSavepoint();
    try {
      insert(connection, key, COMMITTED, "");
    } catch (SQLException e) {
      if (!isDuplicate(e)) {
        throw e;
      }
      // The transaction goes on to be usable for whoever wants to look before rolling back.
      connection.rollback(before);
      LateCommitException late = new LateCommitException(key);
      late.initCause(e);
      throw late;
    }
  }

  /**
   * Names this journal among those of other databases: whoever is asked about a transaction whose
   * key begins with another name cannot know what became of it. The name is a row of the table, and
   * made when somebody first asks.
   *
   * @return 12 letters and digits
   * @throws SQLException if the database fails
   */
  public String name(DataSource database) throws SQLException {
    return committingEach(
        database,
        connection -> {
          String known =
              text(
                  connection,
                  "select min(tx_id) from " + table + " where tx_id like ?",
                  NAMES + "%");
          if (known != null) {
            return known.substring(NAMES.length());
          }
          String name = JournalRandomness.name();
          insert(connection, NAMES + name, NAMED, "");
          return name;
        });
  }

  /**
   * Whether that is a name of this journal. It has several if more than one process asked for it at
   * the very beginning.
   */
  public boolean hasName(DataSource database, String name) throws SQLException {
    return recorded(database, NAMES + name) != null;
  }

  /** Whether the journal has no transaction, decided or not. */
  public boolean isEmpty(DataSource database) throws SQLException {
    return committingEach(
        database,
        connection ->
            text(connection, "select min(tx_id) from " + table + " where state <> ?", NAMED)
                == null);
  }

  /**
   * What is written down about a transaction. Unlike {@link #hasCommitted} this writes nothing, so
   * a transaction without an answer may still commit.
   */
  public Optional<Boolean> written(DataSource database, String key) throws SQLException {
    return Optional.ofNullable(recorded(database, key)).map(COMMITTED::equals);
  }

  /**
   * Whether the transaction committed; from now on the answer is the same.
   *
   * @return empty if it cannot be said now: the transaction is about to commit, or the database is
   *     busy; ask again
   * @throws SQLException if the database does not answer or refuses
   */
  public Optional<Boolean> hasCommitted(DataSource database, String key) throws SQLException {
    try (Connection connection = database.getConnection()) {
      boolean autoCommit = connection.getAutoCommit();
      int isolation = connection.getTransactionIsolation();
      connection.setAutoCommit(true);
      // Under repeatable read MariaDB deadlocks here, and a row that was waited for stays unseen.
      connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
      try {
        return settle(connection, key);
      } finally {
        connection.setTransactionIsolation(isolation);
        connection.setAutoCommit(autoCommit);
      }
    } catch (SQLException e) {
      if (isBusy(e)) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /**
   * Removes the rows of transactions about which nobody will be asked any more: the server
   * acknowledged their decision some minutes ago.
   */
  public void forget(DataSource database, Collection<String> keys) throws SQLException {
    committingEach(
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

  /** Something to do on a connection. */
  @FunctionalInterface
  private interface OnConnection<T extends @Nullable Object> {
    T apply(Connection connection) throws SQLException;
  }

  /** On a connection that commits every statement by itself. */
  private static <T extends @Nullable Object> T committingEach(
      DataSource database, OnConnection<T> action) throws SQLException {
    try (Connection connection = database.getConnection()) {
      boolean autoCommit = connection.getAutoCommit();
      connection.setAutoCommit(true);
      try {
        return action.apply(connection);
      } finally {
        connection.setAutoCommit(autoCommit);
      }
    }
  }

  private @Nullable String recorded(DataSource database, String key) throws SQLException {
    return committingEach(database, connection -> stateOf(connection, key));
  }

  private @Nullable String stateOf(Connection connection, String key) throws SQLException {
    return text(connection, "select state from " + table + " where tx_id = ?", key);
  }

  /** The first column of the first row. */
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
    try {
      insert(connection, key, ROLLED_BACK, "");
      return Optional.of(false);
    } catch (SQLException e) {
      if (!isDuplicate(e)) {
        throw e;
      }
    }
    return Optional.ofNullable(stateOf(connection, key)).map(COMMITTED::equals);
  }

  private int insert(Connection connection, String key, String state, String end)
      throws SQLException {
    try (PreparedStatement statement =
        connection.prepareStatement(
            "insert into " + table + " (tx_id, state) values (?, ?)" + end)) {
      if (!state.equals(COMMITTED)) {
        // The application's own transaction has its own time, and a limit costs as much as the row.
        statement.setQueryTimeout(STATEMENT_SECONDS);
      }
      statement.setString(1, key);
      statement.setString(2, state);
      return statement.executeUpdate();
    }
  }

  private static boolean isDuplicate(SQLException e) {
    return String.valueOf(e.getSQLState()).startsWith(INTEGRITY);
  }

  /** A transaction in flight, a deadlock, a statement that took too long. */
  private static boolean isBusy(SQLException e) {
    String state = String.valueOf(e.getSQLState());
    return e instanceof SQLTimeoutException
        || state.startsWith("40") // serialization failure, deadlock
        || state.equals("57014") // PostgreSQL, H2: cancelled after its time
        || state.equals("55P03") // PostgreSQL: lock not available
        || state.equals("HYT00") // H2: lock time-out
        || state.equals("70100") // MariaDB: interrupted after its time
        || e.getErrorCode() == 1205; // MariaDB: lock wait time-out
  }
}

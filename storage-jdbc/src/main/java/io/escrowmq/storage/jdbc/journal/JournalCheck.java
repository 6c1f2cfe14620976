package io.escrowmq.storage.jdbc.journal;

import io.escrowmq.database.store.DatabasePassword;
import io.escrowmq.storage.jdbc.database.ConnectionPool;
import io.escrowmq.storage.jdbc.database.JdbcUrl;
import io.escrowmq.storage.jdbc.database.JdbiFactory;
import io.escrowmq.storage.jdbc.database.PrimaryConnector;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.JournalKeys;
import io.escrowmq.tables.internal.JournalTable;
import io.escrowmq.tables.internal.StoredKeys;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.regex.Pattern;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.JdbiException;
import org.jdbi.v3.core.statement.SqlStatements;
import org.jspecify.annotations.Nullable;

/**
 * Determines the outcome of a local transaction from the journal table of a business database. The
 * table has a row {@code (key, 'C')} for each committed transaction, which the transaction writes
 * as its last statement. The check inserts the rollback row {@code (key, 'R')} unless a row exists,
 * and then reads the row. The unique key makes the check wait for a transaction in flight, and
 * makes a transaction fail that tries to write its row after the check. The check needs only the
 * privileges to insert into and read this table. Supports PostgreSQL, MySQL, MariaDB and H2. Blocks
 * for a few seconds at most, even if the database's host disappears. Thread-safe.
 */
public final class JournalCheck implements AutoCloseable {

  private static final Pattern NAME =
      Pattern.compile("[A-Za-z_][A-Za-z0-9_]{0,62}(\\.[A-Za-z_][A-Za-z0-9_]{0,62})?");
  private static final int CONNECTIONS = 4;
  private static final int CONNECT_SECONDS = 3;
  private static final int STATEMENT_SECONDS = 3;
  private static final NetworkTimeouts NETWORK =
      new NetworkTimeouts(CONNECT_SECONDS, STATEMENT_SECONDS + 1);

  private static final String COMMITTED = "C";
  private static final String ROLLED_BACK = "R";

  /** MariaDB's and MySQL's error codes for a column without a default, in a table and in a view. */
  private static final Set<Integer> NO_DEFAULT_CODES = Set.of(1364, 1423);

  private final ConnectionPool database;
  private final String insert;
  private final String select;
  private final TableSchema schema;
  private final JournalLocation location;

  /** Creates a check that connects on first use. Rejects the URL of an unsupported database. */
  public JournalCheck(JournalLocation location) {
    this(location, null);
  }

  /** Creates a check that reads the location's password again from a file for each connection. */
  public JournalCheck(JournalLocation location, @Nullable Path passwordFile) {
    Optional<DatabasePassword> password =
        Optional.ofNullable(location.password()).map(it -> new DatabasePassword(it, passwordFile));
    JdbcUrl url = JdbcUrl.of(location.url());

    // Only the primary may answer, because a replica lacks the newest transactions.
    PrimaryConnector primary = PrimaryConnector.ofApplication(url);
    // Under repeatable read, MariaDB deadlocks here, and a row that the check waited for stays
    // invisible.
    int isolation = Connection.TRANSACTION_READ_COMMITTED;
    this.database =
        new ConnectionPool(
            new ConnectionPool.Settings("journal-check", 0, CONNECTIONS, isolation),
            primary,
            () ->
                primary.open(
                    properties(
                        url,
                        location.username(),
                        password.map(DatabasePassword::current).orElse(null)),
                    connection -> connection),
            connections ->
                JdbiFactory.create(connections)
                    .configure(SqlStatements.class, it -> it.setQueryTimeout(STATEMENT_SECONDS)));
    // Without "on conflict", PostgreSQL would log a duplicate-key error whenever the checked
    // transaction has committed.
    String quietly =
        url.text().startsWith("jdbc:postgresql:")
            ? " on conflict (" + location.keyColumn() + ") do nothing"
            : "";
    this.insert =
        "insert into %s (%s, %s) values (?, '%s')%s"
            .formatted(
                location.table(),
                location.keyColumn(),
                location.stateColumn(),
                ROLLED_BACK,
                quietly);
    this.select =
        "select %s, %s from %s where %s = ?"
            .formatted(
                location.stateColumn(),
                location.keyColumn(),
                location.table(),
                location.keyColumn());
    int dot = location.table().indexOf('.');
    this.schema = TableSchema.of(dot < 0 ? null : location.table().substring(0, dot));
    this.location = location;
  }

  private static Properties properties(
      JdbcUrl url, @Nullable String username, @Nullable String password) {
    Properties properties = new Properties();
    properties.putAll(NETWORK.properties(url.text()));
    Optional.ofNullable(username).ifPresent(user -> properties.put("user", user));
    Optional.ofNullable(password).ifPresent(it -> properties.put("password", it));
    properties.putAll(url.parameters());
    return properties;
  }

  /**
   * The location of the journal.
   *
   * @param table the table's name, optionally with a schema; letters, digits and {@code _}
   * @param keyColumn the primary key column
   * @param stateColumn the column with {@code C} for committed or {@code R} for rolled back
   */
  public record JournalLocation(
      String url,
      @Nullable String username,
      @Nullable String password,
      String table,
      String keyColumn,
      String stateColumn) {
    /** Omits the password and the URL, which may also contain one. */
    @Override
    public String toString() {
      return "the journal " + table;
    }

    public JournalLocation {
      requireName("table", table);
      requireName("key column", keyColumn);
      requireName("state column", stateColumn);
    }

    private static void requireName(String what, String name) {
      if (!NAME.matcher(name).matches()) {
        throw new IllegalArgumentException(
            "the " + what + " of a journal must be a plain SQL identifier, not " + name);
      }
    }
  }

  /** The final outcome according to the journal. */
  public enum Verdict {
    COMMITTED,
    ROLLED_BACK
  }

  /**
   * Determines the final outcome for the key.
   *
   * @return empty if the outcome cannot be determined now, because a local transaction has locked
   *     the row, the row was deleted, or the key may belong to another tenant's journal
   * @throws SQLException if the database does not respond or rejects the statements
   */
  public Optional<Verdict> settle(String key) throws SQLException {
    return database.write(handle -> settle(handle, key));
  }

  private Optional<Verdict> settle(Handle handle, String key) throws SQLException {
    try {
      if (JournalKeys.journalId(key).isPresent()
          && new JournalTable(schema, handle.getConnection()).mayLackRow(key)) {
        return read(handle, key).filter(Verdict.COMMITTED::equals);
      }
      return tombstone(handle, key) ? Optional.of(Verdict.ROLLED_BACK) : read(handle, key);
    } catch (JdbiException e) {
      SQLException failure = SqlFailure.unwrap(e);
      if (JournalTable.isBusy(failure)) {
        return Optional.empty();
      }
      throw failure;
    }
  }

  @Override
  public void close() {
    database.close();
  }

  /**
   * Inserts the rollback row {@code (key, 'R')}, and returns false if the key's row must be read
   * for the outcome.
   */
  private boolean tombstone(Handle handle, String key) {
    try {
      return handle.execute(insert, key) == 1;
    } catch (JdbiException e) {
      if (SqlFailure.isDuplicate(e)) {
        // Usually the key already has a row. If the insert violated another constraint, the
        // following read finds no row, and the transaction stays undecided.
        return false;
      }
      if (NO_DEFAULT_CODES.contains(SqlFailure.unwrap(e).getErrorCode())) {
        // The table relies on the implicit defaults of a non-strict SQL mode. "Ignore" applies
        // them, but also hides other errors, so only a row that is read back counts.
        handle.execute(insert.replaceFirst("insert", "insert ignore"), key);
        if (read(handle, key).isPresent()) {
          return false;
        }
      }
      throw e;
    }
  }

  private Optional<Verdict> read(Handle handle, String key) {
    return handle.select(select, key).map((row, _) -> verdict(handle, row, key)).findFirst();
  }

  private Verdict verdict(Handle handle, ResultSet row, String key) throws SQLException {
    if (!StoredKeys.has(row, 2, key)) {
      throw new SQLException(
          StoredKeys.conflict(
              Dialect.of(handle.getConnection()), location.table(), location.keyColumn(), key));
    }
    String state = String.valueOf(row.getString(1)).strip();
    return switch (state) {
      case COMMITTED -> Verdict.COMMITTED;
      case ROLLED_BACK -> Verdict.ROLLED_BACK;
      default ->
          throw new SQLException("the journal row of " + key + " has the unknown state " + state);
    };
  }
}

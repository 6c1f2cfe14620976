package io.escrowmq.storage.jdbc.journal;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.storage.jdbc.database.JdbcUrl;
import io.escrowmq.storage.jdbc.database.JdbiFactory;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.jdbi.v3.core.JdbiException;
import org.jdbi.v3.core.statement.SqlStatements;
import org.jspecify.annotations.Nullable;

/**
 * Asks the journal table of a business database what became of a local transaction. The table has a
 * row {@code (key, 'C')} for each one that was committed, written by the transaction itself as its
 * last statement. The check inserts {@code (key, 'R')} unless there is a row, and reads what is
 * there: the unique key makes it wait for a transaction in flight, and makes one that comes too
 * late fail. Needs the rights to insert into this table and to read it, no others. PostgreSQL,
 * MariaDB, H2. Blocks, but for seconds only, even if the database's host vanishes; thread-safe.
 */
public final class JournalCheck implements AutoCloseable {

  private static final Pattern NAME =
      Pattern.compile("[A-Za-z_][A-Za-z0-9_]{0,62}(\\.[A-Za-z_][A-Za-z0-9_]{0,62})?");
  private static final int CONNECTIONS = 4;
  private static final int CONNECT_SECONDS = 3;
  private static final int STATEMENT_SECONDS = 3;
  private static final NetworkLimits NETWORK =
      new NetworkLimits(CONNECT_SECONDS, STATEMENT_SECONDS + 1);

  /** For an idle connection to prove that it still has a database. */
  private static final long VALIDATION_MS = 1_000;

  private static final String COMMITTED = "C";
  private static final String ROLLED_BACK = "R";

  private final HikariDataSource database;
  private final Jdbi jdbi;
  private final String insert;
  private final String select;

  /** Whether the usual collation takes keys for equal that differ in case or trailing blanks. */
  private final boolean folds;

  /** Connects only when it is asked. The URL of a database that is not known here is refused. */
  public JournalCheck(Place place) {
    JdbcUrl url = JdbcUrl.of(place.url());
    HikariConfig config = new HikariConfig();
    config.setJdbcUrl(url.text());
    config.setUsername(place.username());
    config.setPassword(place.password());
    config.setMaximumPoolSize(CONNECTIONS);
    config.setMinimumIdle(0);
    config.setConnectionTimeout(TimeUnit.SECONDS.toMillis(CONNECT_SECONDS));
    config.setValidationTimeout(VALIDATION_MS);
    Map<String, String> properties = new HashMap<>(NETWORK.properties(url.text()));
    properties.putAll(url.parameters());
    if (url.text().startsWith("jdbc:postgresql:")) {
      // A standby does not know the newest transactions, and takes no tombstones.
      properties.put("targetServerType", "primary");
    }
    properties.forEach(config::addDataSourceProperty);
    config.setInitializationFailTimeout(-1);
    config.setAutoCommit(true);
    // Under repeatable read MariaDB deadlocks here, and a row that is waited for stays unseen.
    config.setTransactionIsolation("TRANSACTION_READ_COMMITTED");
    config.setPoolName("journal-check");
    this.database = new HikariDataSource(config);
    this.jdbi = JdbiFactory.create(database::getConnection);
    jdbi.getConfig(SqlStatements.class).setQueryTimeout(STATEMENT_SECONDS);
    // Without this PostgreSQL would log an error for every transaction that is committed.
    String quietly =
        url.text().startsWith("jdbc:postgresql:")
            ? " on conflict (" + place.keyColumn() + ") do nothing"
            : "";
    this.insert =
        "insert into %s (%s, %s) values (?, '%s')%s"
            .formatted(place.table(), place.keyColumn(), place.stateColumn(), ROLLED_BACK, quietly);
    this.select =
        "select %s, %s from %s where %s = ?"
            .formatted(place.stateColumn(), place.keyColumn(), place.table(), place.keyColumn());
    this.folds = url.text().startsWith("jdbc:mariadb:");
  }

  /**
   * Where the journal is.
   *
   * @param table its name, with a schema if need be; letters, digits and {@code _}
   * @param keyColumn its primary key
   * @param stateColumn {@code C} or {@code R}
   */
  public record Place(
      String url,
      @Nullable String username,
      @Nullable String password,
      String table,
      String keyColumn,
      String stateColumn) {
    /** Without the password, also that in the URL. */
    @Override
    public String toString() {
      return "the journal " + table;
    }

    public Place {
      requireName("table", table);
      requireName("key column", keyColumn);
      requireName("state column", stateColumn);
    }

    private static void requireName(String what, String name) {
      if (!NAME.matcher(name).matches()) {
        throw new IllegalArgumentException("the " + what + " of a journal is a name, not " + name);
      }
    }
  }

  /** What the journal says, from now on for good. */
  public enum Verdict {
    COMMITTED,
    ROLLED_BACK
  }

  /**
   * Settles what the journal says about the key.
   *
   * @return empty if it cannot say now: a local transaction holds the row, or somebody removed it
   * @throws SQLException if the database does not answer or refuses
   */
  public Optional<Verdict> settle(String key) throws SQLException {
    try (Handle handle = jdbi.open()) {
      return tombstone(handle, key) ? Optional.of(Verdict.ROLLED_BACK) : read(handle, key);
    } catch (JdbiException e) {
      SQLException failure = SqlFailure.unwrap(e);
      if (isBusy(failure)) {
        return Optional.empty();
      }
      throw failure;
    }
  }

  @Override
  public void close() {
    database.close();
  }

  /** True if the tombstone is there now because of this call. */
  private boolean tombstone(Handle handle, String key) {
    try {
      return handle.execute(insert, key) == 1;
    } catch (JdbiException e) {
      if (SqlFailure.isDuplicate(e)) {
        // The row exists; if something else is wrong with the insert, there will be nothing to
        // read, which decides nothing.
        return false;
      }
      throw e;
    }
  }

  private Optional<Verdict> read(Handle handle, String key) {
    return handle.select(select, key).map((row, _) -> verdict(row, key)).findFirst();
  }

  private Verdict verdict(ResultSet row, String key) throws SQLException {
    if (folds && !key.equals(row.getString(2))) {
      throw new SQLException(
          ("the journal takes the key %s for that of another transaction, %s: its key column"
                  + " needs the collation utf8mb4_nopad_bin")
              .formatted(key, row.getString(2)));
    }
    String state = String.valueOf(row.getString(1)).strip();
    return switch (state) {
      case COMMITTED -> Verdict.COMMITTED;
      case ROLLED_BACK -> Verdict.ROLLED_BACK;
      default -> throw new SQLException("the journal row of " + key + " says " + state);
    };
  }

  /** A local transaction in flight, a deadlock, a statement that took too long. */
  private static boolean isBusy(SQLException e) {
    String state = String.valueOf(e.getSQLState());
    return state.startsWith("40") // serialization failure, deadlock
        || state.equals("57014") // PostgreSQL, H2: cancelled after its time
        || state.equals("55P03") // PostgreSQL: lock not available
        || state.equals("HYT00") // H2: lock time-out
        || state.equals("70100") // MariaDB: interrupted after its time
        || e.getErrorCode() == 1205 // MariaDB: lock wait time-out
        || e instanceof java.sql.SQLTimeoutException;
  }
}

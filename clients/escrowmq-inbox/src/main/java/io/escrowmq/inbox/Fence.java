package io.escrowmq.inbox;

import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.Sql;
import io.escrowmq.tables.internal.StoredKeys;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import javax.sql.DataSource;

/**
 * Records the state of saga steps as rows of the table {@code escrow_step}, in the same database as
 * their effects. A step's row and its effect are written in one local transaction. A duplicate
 * command therefore has one effect, and a command that arrives after its undo has none. {@code
 * escrowmq-saga} and the starter use this class; applications without the starter create and clean
 * the table.
 *
 * <p>Immutable and thread-safe. Supports PostgreSQL, MariaDB, MySQL and H2. The statements for
 * Oracle and SQL Server are not tested on the real database.
 */
public final class Fence {
  /**
   * The key of the row that identifies the database. Step ids are hexadecimal, so none equals it.
   */
  private static final String IDENTITY_KEY = "database-id";

  private static final long NO_MARK = 0;

  /** Follows the prefix of {@link Confirmation}, where earlier releases skip it as whitespace. */
  private static final String UNDO_BEGUN = "\r\r";

  private final TableSchema schema;
  private final String table;
  private final Clock clock;

  /**
   * The state of a saga step in the database of its service. The names are stored, and must not
   * change.
   */
  public enum State {
    /** The current transaction has just created the row. */
    NEW,
    /** An effect outside the database may have happened. */
    BEGUN,
    /** The step has had its effect. */
    DONE,
    /** The step's reservation has been confirmed, so its effect is final. */
    CONFIRMED,
    /** The step has no effect, and will never have one. */
    CLOSED,
    /**
     * The step's function has committed without a result, and the step waits for the application to
     * answer it later.
     */
    PENDING,
    /**
     * The step was refused after an effect outside the database may have happened ({@link #BEGUN}).
     * The step never runs again, and must be undone.
     */
    ABORTED,
    /**
     * The step was refused while it waited for a later answer ({@link #PENDING}). The step accepts
     * no answer, and must be undone.
     */
    DECLINED
  }

  /**
   * Whether the step needs a confirmation (the confirm phase of TCC), according to the version of
   * the service that executed the step. The value is stored as a whitespace character before the
   * JSON in the column {@code answer}, so the table needs no new column and earlier releases can
   * read the row.
   */
  public enum Confirmation {
    /** The step has not committed, or an earlier release wrote the row. */
    UNKNOWN(""),
    /** The step's effect is complete. */
    NOT_WANTED(" "),
    /** The step has only made a reservation, which must be confirmed or undone. */
    WANTED("\t");

    private final String prefix;

    Confirmation(String prefix) {
      this.prefix = prefix;
    }

    private static Confirmation of(String storedAnswer) {
      if (storedAnswer.startsWith(WANTED.prefix)) {
        return WANTED;
      }
      return storedAnswer.startsWith(NOT_WANTED.prefix) ? NOT_WANTED : UNKNOWN;
    }
  }

  /**
   * The row of a step.
   *
   * @param answer JSON with the step's answer, or with the reason why the step is closed
   * @param undoBegun whether an undo may have reversed a done step's effect outside the database
   */
  public record Row(State state, String answer, Confirmation confirmation, boolean undoBegun) {
    /** Creates a row whose undo has not begun. */
    public Row(State state, String answer, Confirmation confirmation) {
      this(state, answer, confirmation, false);
    }

    /** Creates a row with {@code Confirmation.UNKNOWN}. */
    public Row(State state, String answer) {
      this(state, answer, Confirmation.UNKNOWN);
    }
  }

  private Fence(TableSchema schema, Clock clock) {
    this.schema = schema;
    this.table = schema.qualify(ApplicationTable.STEP);
    this.clock = clock;
  }

  /** Returns a fence that uses the table in the connection's default schema. */
  public static Fence create() {
    return new Fence(TableSchema.DEFAULT, Clock.systemUTC());
  }

  /**
   * Returns a fence that uses the table in the given schema.
   *
   * @throws IllegalArgumentException if the name is not a plain identifier
   */
  public static Fence inSchema(String schema) {
    return new Fence(TableSchema.of(schema), Clock.systemUTC());
  }

  /** Returns the schema of the table. */
  public TableSchema schema() {
    return schema;
  }

  String table() {
    return table;
  }

  /**
   * Locks the row of a step until the transaction ends, waiting for any other transaction that
   * holds the lock. A missing row is inserted first, because locks on nonexistent rows cause
   * deadlocks.
   *
   * @param connection a connection with auto-commit off
   * @return the row; if it is {@link State#NEW}, {@link #write} it or roll back
   * @throws IllegalStateException if the connection is in auto-commit mode
   */
  public Row lock(Connection connection, String stepId) throws SQLException {
    if (connection.getAutoCommit()) {
      throw new IllegalStateException(
          "auto-commit is on, so a step's changes could commit without its row in"
              + " escrow_step: switch auto-commit off");
    }
    if (insert(connection, stepId)) {
      return new Row(State.NEW, "null");
    }
    if (Dialect.of(connection) == Dialect.OTHER) {
      // Db2 releases the lock of "for update" with the cursor, but keeps that of an update.
      renew(connection, stepId);
    }
    String locking =
        Dialect.of(connection) == Dialect.SQL_SERVER
            ? " with (updlock, rowlock) where step_id = ?"
            : " where step_id = ? for update";
    List<Row> rows =
        Sql.on(connection)
            .query(
                "select state, answer, step_id from " + table + locking,
                row -> {
                  if (!StoredKeys.has(row, 3, stepId)) {
                    throw new SQLException(
                        StoredKeys.conflict(Dialect.of(connection), table, "step_id", stepId));
                  }
                  return rowOf(row);
                },
                stepId);
    if (rows.isEmpty()) {
      throw new SQLException(
          "the row of the step " + stepId + " is not visible to this transaction yet", "40001");
    }
    return rows.get(0);
  }

  private static Row rowOf(ResultSet row) throws SQLException {
    String stored = row.getString(2);
    Confirmation confirmation = Confirmation.of(stored);
    return new Row(
        State.valueOf(row.getString(1)),
        stored.stripLeading(),
        confirmation,
        stored.startsWith(confirmation.prefix + UNDO_BEGUN));
  }

  /** Inserts the step's row unless it exists. Returns true only if the row is known to be new. */
  private boolean insert(Connection connection, String stepId) throws SQLException {
    Dialect dialect = Dialect.of(connection);
    // On MariaDB, use a no-op update. "insert ignore" would take a shared lock on an existing row,
    // and two transactions that hold it would deadlock in "select for update".
    String unlessThere =
        switch (dialect) {
          case POSTGRESQL -> " on conflict do nothing";
          case MYSQL -> " on duplicate key update step_id = step_id";
          case H2, ORACLE, SQL_SERVER, OTHER -> "";
        };
    String sql =
        "insert into "
            + table
            + " (step_id, state, answer, processed_at_ms) values (?, 'NEW', 'null', ?)";
    // Always return false on MariaDB, where the update count does not show whether the row
    // existed: with the default driver settings, the count is 1 in both cases.
    return unlessThere.isEmpty()
        ? dialect.tryInsert(connection, sql, stepId, clock.millis())
        : Sql.on(connection).update(sql + unlessThere, stepId, clock.millis()) == 1
            && dialect == Dialect.POSTGRESQL;
  }

  /**
   * Sets the time of a locked row to the present. Call for a repeated command that leaves the row
   * unchanged, because {@link #clean} must keep the row for as long as the broker has that command.
   */
  public void renew(Connection connection, String stepId) throws SQLException {
    String sql =
        "update "
            + table
            + " set processed_at_ms = case when processed_at_ms < ? then ? else processed_at_ms end where step_id = ?";
    long nowMs = clock.millis();
    Sql.on(connection).update(sql, nowMs, nowMs, stepId);
  }

  /** Updates a row that the transaction has locked. */
  public void write(Connection connection, String stepId, Row row) throws SQLException {
    write(connection, stepId, row, "", NO_MARK);
  }

  /**
   * Runs a step's function on a row that the transaction has locked, and writes the resulting row.
   * The write fails if the transaction was rolled back in between: MariaDB, MySQL and H2 roll back
   * after a deadlock, and a function that catches the error continues in a new transaction.
   *
   * @param locked the result of {@link #lock}
   * @param nonce distinguishes this transaction from other attempts; should be random
   * @param function returns the row to write
   */
  public Row apply(
      Connection connection, String stepId, Row locked, int nonce, Callable<Row> function)
      throws Exception {
    boolean isNew = locked.state() == State.NEW;
    // Set the timestamp of an existing row to a value that is unique to this attempt. The final
    // write requires that value, and so detects a rollback in between. The value is far in the
    // future, so that clean() keeps the row if the step's function wrongly commits it.
    long mark = isNew ? NO_MARK : Long.MAX_VALUE - Integer.toUnsignedLong(nonce);
    if (!isNew) {
      Sql.on(connection)
          .update("update " + table + " set processed_at_ms = ? where step_id = ?", mark, stepId);
    }
    Row next = function.call();
    write(
        connection, stepId, next, isNew ? " and state = 'NEW'" : " and processed_at_ms = ?", mark);
    return next;
  }

  private void write(Connection connection, String stepId, Row row, String condition, long mark)
      throws SQLException {
    // A new row keeps its timestamp, so that no index changes. The timestamp is assigned first,
    // because MariaDB assigns from left to right and the "case" must see the old state.
    String sql =
        "update "
            + table
            + " set processed_at_ms = case state when 'NEW' then processed_at_ms else ? end,"
            + " state = ?, answer = ? where step_id = ?"
            + condition;
    List<Object> values =
        new ArrayList<>(List.of(clock.millis(), row.state().name(), storedAnswer(row), stepId));
    if (mark != NO_MARK) {
      values.add(mark);
    }
    if (Sql.on(connection).update(sql, values.toArray()) != 1) {
      throw rolledBack(stepId);
    }
  }

  /** Throws if a rollback has undone the state that the transaction has written. */
  public void verify(Connection connection, String stepId, State written) throws SQLException {
    String sql = "select state from " + table + " where step_id = ?";
    if (!Sql.on(connection).texts(sql, stepId).contains(written.name())) {
      throw rolledBack(stepId);
    }
  }

  private static SQLException rolledBack(String stepId) {
    return new SQLException(
        "the transaction of the step "
            + stepId
            + " was rolled back: a step must neither commit nor roll back, nor continue after a deadlock");
  }

  static String storedAnswer(Row row) {
    return row.confirmation().prefix
        + (row.undoBegun() ? UNDO_BEGUN : "")
        + row.answer().stripLeading();
  }

  /**
   * Returns the id that distinguishes this table from those of other databases. The id is a row
   * that {@link #clean} never deletes.
   *
   * @param connection a connection with auto-commit off; commit afterwards
   * @param newId the id to store if the table has none yet; should be random
   */
  public String databaseId(Connection connection, String newId) throws SQLException {
    Row row = lock(connection, IDENTITY_KEY);
    if (row.state() != State.NEW) {
      return row.answer();
    }
    String sql =
        "update "
            + table
            + " set state = 'CLOSED', answer = ?, processed_at_ms = ? where step_id = ?";
    Sql.on(connection).update(sql, newId, Long.MAX_VALUE, IDENTITY_KEY);
    return newId;
  }

  /**
   * Deletes rows that have not changed for the given time, by both this machine's clock and the
   * database's. Keep rows for longer than the age of the oldest open saga plus the retention of
   * messages.
   *
   * @return the number of deleted rows
   */
  public int clean(DataSource database, Duration olderThan) throws SQLException {
    return new OldRowDeleter(table, clock).delete(database, null, olderThan, null);
  }

  /**
   * Returns the script that creates the table.
   *
   * @param product the name that {@link java.sql.DatabaseMetaData#getDatabaseProductName} returns
   */
  public static String ddl(String product) {
    return Dialect.ddl(product, ApplicationTable.STEP);
  }
}

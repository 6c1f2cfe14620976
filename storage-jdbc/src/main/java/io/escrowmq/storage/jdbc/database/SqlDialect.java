package io.escrowmq.storage.jdbc.database;

import io.escrowmq.database.store.writing.CommitDurability;
import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.storage.jdbc.rows.BoundStatement;
import io.escrowmq.storage.jdbc.rows.BulkStatement;
import io.escrowmq.storage.jdbc.rows.ColumnType;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.statement.SqlStatement;
import org.jspecify.annotations.Nullable;

/**
 * The differences between databases. A {@link DatabaseDriver} determines which dialect applies.
 * Thread-safe; holds no state of a store.
 */
public sealed interface SqlDialect
    permits PostgresDialect, PlainDialect, MySqlFamilyDialect, H2Dialect {

  /** Returns the folder of this vendor's migrations, which is also the vendor's display name. */
  String vendor();

  /** Converts a hold id to a statement parameter. */
  default Object id(UUID id) {
    return id;
  }

  /** Returns the condition that a column has one of the values; see {@link #bindOneOf}. */
  default String isOneOf(String column, Object[] values) {
    return column + " = any(?)";
  }

  /**
   * Replaces {@code <oneOf>} in the statement with the condition of {@link #isOneOf}, and binds the
   * values.
   *
   * @param position the number of positional parameters before the condition; none may follow it
   */
  default <S extends SqlStatement<S>> S bindOneOf(
      S statement, int position, String column, ColumnType type, Object[] values) {
    return statement.define("oneOf", isOneOf(column, values)).bind(position, type.array(values));
  }

  /**
   * Returns a statement that deletes at most {@code rows} rows whose indexed column is between the
   * parameters {@code first} and {@code last}. The table must not be partitioned.
   *
   * @param key the columns of the table's primary key
   */
  default String deleteRange(String table, String key, String column, int rows) {
    return ("delete from %1$s where %3$s between :first and :last and (%2$s) in (select %2$s from %1$s"
            + " where %3$s between :first and :last fetch first %4$s rows only)")
        .formatted(table, key, column, rows);
  }

  /**
   * Returns a query for the next group commit number in {@code mq_group}, as the column {@code
   * next_no}.
   */
  default String nextGroupNumber() {
    return "select max(group_no) + 1 as next_no from mq_group";
  }

  /** Executes the statement for every row, and returns the number of changed rows. */
  int execute(Handle handle, BulkStatement bulkStatement, List<@Nullable Object[]> rows)
      throws SQLException;

  /**
   * Returns one statement for all rows, which can share a request with other statements. Returns
   * empty if the rows need {@link #execute}, or are faster with it.
   *
   * @param rows at most {@link #sharedRequestBytes} in size
   */
  default Optional<BoundStatement> bind(
      BulkStatement bulkStatement, List<@Nullable Object[]> rows) {
    return Optional.empty();
  }

  /**
   * Returns the maximum size of the rows of statements that share a request, in bytes; 0 if the
   * writer's connection accepts only one statement per request.
   */
  default int sharedRequestBytes() {
    return 0;
  }

  /**
   * Returns a query that selects a row if the host has become read-only, if such a query can share
   * a request.
   */
  default Optional<BoundStatement> readOnlyQuery() {
    return Optional.empty();
  }

  /**
   * Executes statements in one request, and returns the number of rows that each has changed or
   * selected.
   */
  default int[] executeTogether(Handle handle, List<BoundStatement> statements)
      throws SQLException {
    return BoundStatementExecutor.execute(handle.getConnection(), "", statements);
  }

  /**
   * Throws {@code Unavailable}, with a remedy, if the server is an unsupported product or too old.
   */
  default void requireSupported(Handle handle) throws SQLException {}

  /** Returns the reason why this database cannot store all characters, if there is one. */
  default Optional<String> encodingLimitation(Handle handle) {
    return Optional.empty();
  }

  /** Prepares every new connection. Fails if the connection's host must not be used. */
  default void prepare(Handle handle) throws SQLException {}

  /** Returns the isolation level of reads, each of which is one statement. */
  default int readerIsolation() {
    return Connection.TRANSACTION_READ_COMMITTED;
  }

  /** Makes the connection's statements fail after they have waited this long for a lock. */
  default void limitLockWaits(Handle handle, int seconds) {}

  /**
   * Returns a text that changes when the store's tables are restored or a standby is promoted, but
   * not at a restart; empty if the database has none. Runs outside a transaction.
   */
  default Optional<String> origin(Handle handle) {
    return Optional.empty();
  }

  /** Prepares the writer's connection, outside a transaction. */
  default void prepareWriter(Handle handle) throws SQLException {}

  /**
   * Returns the session locks, or empty if the database has no locks that hold across all its
   * nodes. In that case, only new rows in {@code mq_group} show other servers that a store is in
   * use.
   */
  Optional<SessionLocks> locks();

  /** Whether a commit that failed with a retriable error is certain to have been rolled back. */
  default boolean isRolledBack(SQLException failedCommit) {
    return true;
  }

  /**
   * Whether {@code mq_row} needs the {@link io.escrowmq.storage.jdbc.rows.PostgresRowStatements}.
   */
  default boolean seeksNewestRowVersion() {
    return false;
  }

  /** Whether messages are stored in partitions, which the server may create and drop. */
  default boolean partitions() {
    return false;
  }

  /**
   * Returns an SQL expression for the database's clock, in milliseconds since the epoch. Empty if
   * servers cannot share the database, and therefore need no common clock.
   */
  default Optional<String> clockMs() {
    return Optional.empty();
  }

  /**
   * Returns the statement that lets the current transaction commit without waiting for the disk, if
   * the database has one.
   */
  default Optional<BoundStatement> relaxedDurability() {
    return Optional.empty();
  }

  /** Makes a commit as durable as requested if the commit alone did not. */
  default void ensureDurability(Handle handle, boolean durable) {}

  /**
   * Begins a snapshot transaction on a new connection: every read sees the same state as the first,
   * however long the transaction runs and whatever other sessions do to the tables.
   */
  default void beginSnapshot(Handle handle) throws SQLException {
    handle.getConnection().setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
    handle.begin();
  }

  /**
   * Returns the failures that a durable or relaxed commit survives, according to the database's
   * settings.
   */
  Set<Mishap> survives(Handle writer, boolean durable) throws SQLException;

  /** Returns the setting because of which a power cut can lose commits, if there is one. */
  Optional<String> lossReason(Handle handle);

  /** Returns a setting that the operator should change, if there is one. */
  default Optional<String> durabilityWarning(Handle handle) {
    return lossReason(handle);
  }

  /** Queries the durability of commits. The connection must not be in a transaction. */
  default CommitDurability durability(Handle writer) throws SQLException {
    return new CommitDurability(
        survives(writer, false), survives(writer, true), durabilityWarning(writer));
  }
}

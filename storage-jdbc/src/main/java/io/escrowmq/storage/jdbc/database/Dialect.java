package io.escrowmq.storage.jdbc.database;

import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.storage.jdbc.rows.Bulk;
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
 * What differs between databases; a {@link Driver} finds out which one it is. Thread-safe; keeps
 * nothing of a store.
 */
public sealed interface Dialect permits PostgresDialect, PlainDialect, MariaDbDialect, H2Dialect {

  /** The folder of this vendor's migrations, also its name for people. */
  String vendor();

  /** A hold id as a parameter of a statement. */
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

  /** Executes the statement for every row; the number of rows it changed. */
  int execute(Handle handle, Bulk bulk, List<@Nullable Object[]> rows) throws SQLException;

  /** Throws {@code Unavailable}, with what to do, if the server is another product or too old. */
  default void requireFit(Handle handle) throws SQLException {}

  /** Why this database cannot hold every text, if so. */
  default Optional<String> narrow(Handle handle) {
    return Optional.empty();
  }

  /** Prepares every fresh connection; fails if its host must not be used. */
  default void prepare(Handle handle) throws SQLException {}

  /** The isolation level of reads, each of which is one statement. */
  default int readerIsolation() {
    return Connection.TRANSACTION_READ_COMMITTED;
  }

  /** Prepares the writer's connection, outside a transaction. */
  default void prepareWriter(Handle handle) throws SQLException {}

  /**
   * Empty if the database has no locks that hold on all of its nodes. Then only new rows of {@code
   * mq_group} tell other servers that a store is in use.
   */
  Optional<SessionLocks> locks();

  /** True if a commit that failed with a complaint of the kind "again" cannot have happened. */
  default boolean isUndone(SQLException failedCommit) {
    return true;
  }

  /** How applications leave messages in such a database. */
  default IntakeDialect intake() {
    return new IntakeDialect.Plain();
  }

  /** True if messages are kept in partitions, which the server may make and drop. */
  default boolean partitions() {
    return false;
  }

  /**
   * An expression for the database's clock, milliseconds since the epoch; empty if servers cannot
   * share the database, and so need none.
   */
  default Optional<String> clockMs() {
    return Optional.empty();
  }

  /** Begins a transaction whose commit need not reach the disk, if the database has such. */
  default void relax(Handle handle) {}

  /** After a commit, makes it as durable as asked if the commit alone did not. */
  default void harden(Handle handle, boolean durable) {}

  /**
   * Begins a transaction on a fresh connection in which every read sees what the first one does,
   * however long it takes, and whatever others do to the tables.
   */
  default void freeze(Handle handle) throws SQLException {
    handle.getConnection().setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
    handle.begin();
  }

  /** What a commit survives, durable or relaxed, by the settings of the database. */
  Set<Mishap> survives(Handle writer, boolean durable) throws SQLException;

  /** Why the database does not keep what it commits, if so. */
  Optional<String> durabilityWarning(Handle handle);
}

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

  /** The condition that a column has one of some values, with {@link #oneOf} as parameters. */
  default String isOneOf(String column, Object[] values) {
    return column + " = any(?)";
  }

  /** The parameters of {@link #isOneOf}. */
  default List<Object> oneOf(Connection connection, ColumnType type, Object[] values)
      throws SQLException {
    return List.of(connection.createArrayOf(type.postgres(), values));
  }

  /** Executes the statement for every row; the number of rows it changed. */
  int execute(Connection connection, Bulk bulk, List<@Nullable Object[]> rows) throws SQLException;

  /** Throws {@code Unavailable}, with what to do, if the server is another product or too old. */
  default void requireFit(Connection connection) throws SQLException {}

  /** Why this database cannot hold every text, if so. */
  default Optional<String> narrow(Connection connection) throws SQLException {
    return Optional.empty();
  }

  /** Prepares every fresh connection; fails if its host must not be used. */
  default void prepare(Connection connection) throws SQLException {}

  /** The isolation level of reads, each of which is one statement. */
  default int readerIsolation() {
    return Connection.TRANSACTION_READ_COMMITTED;
  }

  /** Prepares the writer's connection, outside a transaction. */
  default void prepareWriter(Connection connection) throws SQLException {}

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
  default void relax(Connection connection) throws SQLException {}

  /** After a commit, makes it as durable as asked if the commit alone did not. */
  default void harden(Connection connection, boolean durable) throws SQLException {}

  /**
   * Begins a transaction on a fresh connection in which every read sees what the first one does,
   * however long it takes, and whatever others do to the tables.
   */
  default void freeze(Connection connection) throws SQLException {
    connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
    connection.setAutoCommit(false);
  }

  /** What a commit survives, durable or relaxed, by the settings of the database. */
  Set<Mishap> survives(Connection writer, boolean durable) throws SQLException;

  /** Why the database does not keep what it commits, if so. */
  Optional<String> durabilityWarning(Connection connection) throws SQLException;
}

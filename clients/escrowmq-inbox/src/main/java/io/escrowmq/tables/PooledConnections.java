package io.escrowmq.tables;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.Statement;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.IntPredicate;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * The rules for connections from a pool that EscrowMQ does not control. EscrowMQ's libraries use
 * this class; applications do not.
 *
 * <p>A planned switchover can leave the sessions of the former primary open. They pass the pool's
 * validation, so the pool lends them until their lifetime ends, unless a borrower evicts them.
 */
public final class PooledConnections {

  /** The most evictions for one operation. HikariCP's default pool has 10 connections. */
  public static final int MAX_EVICTIONS = 16;

  private static final int NETWORK_TIMEOUT_MS = 15_000;

  /** The physical connections that {@link #correctAutoCommit} has corrected. */
  private static final Set<Connection> CORRECTED =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  /** An action on a connection. */
  @FunctionalInterface
  public interface Action<T extends @Nullable Object> {
    T apply(Connection connection) throws SQLException;
  }

  /** Restores a setting of a session, without hiding an earlier failure. */
  public interface Reset extends AutoCloseable {
    @Override
    void close() throws SQLException;
  }

  private PooledConnections() {}

  /** Makes a statement fail that gets no answer within 15 seconds, until the result is closed. */
  public static Reset limitWaits(Connection connection) throws SQLException {
    return replaceTimeout(connection, _ -> true, NETWORK_TIMEOUT_MS);
  }

  /** Replaces a network timeout that meets a condition, if the driver has such timeouts. */
  public static Reset replaceTimeout(Connection connection, IntPredicate replaced, int timeoutMs)
      throws SQLException {
    try {
      int beforeMs = connection.getNetworkTimeout();
      if (!replaced.test(beforeMs)) {
        return () -> {};
      }
      connection.setNetworkTimeout(Runnable::run, timeoutMs);
      return () -> {
        if (!connection.isClosed()) {
          connection.setNetworkTimeout(Runnable::run, beforeMs);
        }
      };
    } catch (SQLFeatureNotSupportedException _) {
      return () -> {};
    }
  }

  /**
   * Removes the connection from its pool if the failure {@linkplain SqlErrors#isReadOnly shows a
   * read-only server}. Call this method after the rollback, and close the connection as usual.
   *
   * @return whether the connection was evicted
   */
  public static boolean evictIfReadOnly(Connection connection, Throwable failure) {
    if (!SqlErrors.isReadOnly(failure)) {
      return false;
    }
    try {
      connection.abort(Runnable::run);
      // HikariCP does not notice an abort, but evicts a connection that throws SQLSTATE class 08.
      connection.prepareStatement("select 1").close();
    } catch (SQLException closed) {
      failure.addSuppressed(closed);
    }
    return true;
  }

  /**
   * Ends a failed transaction, and then calls {@link #evictIfReadOnly}. Auto-commit is restored
   * only if the rollback succeeds, because enabling auto-commit would commit the partial work.
   */
  public static void rollBack(Connection connection, boolean autoCommit, Throwable failure) {
    try {
      connection.rollback();
      connection.setAutoCommit(autoCommit);
    } catch (SQLException e) {
      failure.addSuppressed(e);
    }
    evictIfReadOnly(connection, failure);
  }

  /**
   * Makes a session use auto-commit if its driver reports auto-commit. A MySQL server with the
   * default {@code autocommit=0} still announces auto-commit, and MariaDB's driver trusts the
   * announcement. That combination costs one round trip for each physical connection.
   *
   * @return whether the session may have changed
   */
  public static boolean correctAutoCommit(Connection connection) throws SQLException {
    if (!connection.getAutoCommit()
        || !connection.getMetaData().getDriverName().startsWith("MariaDB")
        || DatabaseVendor.detect(connection).orElse(null) != DatabaseVendor.MYSQL
        || CORRECTED.contains(connection.unwrap(Connection.class))) {
      return false;
    }
    try (Statement statement = connection.createStatement()) {
      statement.execute("set autocommit = 1");
    }
    CORRECTED.add(connection.unwrap(Connection.class));
    return true;
  }

  /**
   * Runs an action on a borrowed connection, with auto-commit and {@link #limitWaits}. After an
   * eviction, the action runs again on another connection, so the action must be repeatable.
   */
  public static <T extends @Nullable Object> T withAutoCommit(DataSource pool, Action<T> action)
      throws SQLException {
    for (int attempt = 1; ; attempt++) {
      try (Connection connection = pool.getConnection()) {
        try (Reset _ = limitWaits(connection)) {
          return withAutoCommit(connection, action);
        } catch (SQLException e) {
          if (!evictIfReadOnly(connection, e) || attempt == MAX_EVICTIONS) {
            throw e;
          }
        }
      }
    }
  }

  private static <T extends @Nullable Object> T withAutoCommit(
      Connection connection, Action<T> action) throws SQLException {
    correctAutoCommit(connection);
    if (connection.getAutoCommit()) {
      return action.apply(connection);
    }
    connection.setAutoCommit(true);
    try (Reset _ = () -> connection.setAutoCommit(false)) {
      return action.apply(connection);
    }
  }

  /**
   * Runs an action at READ COMMITTED, and commits it. Leaves the session's settings unchanged. On
   * PostgreSQL the action is one transaction, which any failed statement aborts. Elsewhere it runs
   * in auto-commit mode.
   *
   * @param connection has no open transaction
   */
  public static <T extends @Nullable Object> T withReadCommitted(
      Connection connection, Action<T> action) throws SQLException {
    return withAutoCommit(
        connection,
        same -> {
          if (DatabaseVendor.detect(same).orElse(null) == DatabaseVendor.POSTGRESQL) {
            return inReadCommittedTransaction(same, action);
          }
          int isolation = same.getTransactionIsolation();
          same.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
          try (Reset _ = () -> same.setTransactionIsolation(isolation)) {
            return action.apply(same);
          }
        });
  }

  /** A pooler could run a change of the session and its reversal in different sessions. */
  private static <T extends @Nullable Object> T inReadCommittedTransaction(
      Connection connection, Action<T> action) throws SQLException {
    connection.setAutoCommit(false);
    Reset reset =
        () -> {
          connection.rollback();
          connection.setAutoCommit(true);
        };
    try (reset;
        Statement statement = connection.createStatement()) {
      statement.execute("set transaction isolation level read committed");
      T result = action.apply(connection);
      connection.commit();
      return result;
    }
  }
}

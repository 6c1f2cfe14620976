package io.escrowmq.tables.internal;

import io.escrowmq.tables.PooledConnections.Action;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.Consumer;

/**
 * Ends transactions from another thread, so that the database releases their locks. A database does
 * not notice a closed socket while a statement waits for a lock, so the statement must be cancelled
 * too. MariaDB's driver does that in {@link Connection#abort}; the drivers of PostgreSQL and MySQL
 * only close the socket. Thread-safe.
 */
public final class TransactionAborter {

  private static final System.Logger LOG = System.getLogger(TransactionAborter.class.getName());

  private static final int MYSQL_NO_SUCH_THREAD = 1094;

  /** By the driver's connection, so that a session costs one query, and a transaction none. */
  private final Map<Object, MySqlSession> sessions =
      Collections.synchronizedMap(new WeakHashMap<>());

  /** Runs statements on another connection to a transaction's database. */
  @FunctionalInterface
  public interface SecondConnection {
    void run(Action<Boolean> statements) throws Exception;
  }

  /**
   * Identifies a session.
   *
   * @param handshakeId the id that the driver knows. It changes when the driver reconnects, and
   *     differs from {@code id} behind a proxy
   */
  private record MySqlSession(String server, long id, Object handshakeId) {
    static MySqlSession of(Connection connection, Object handshakeId) throws SQLException {
      try (Statement statement = connection.createStatement();
          ResultSet row =
              statement.executeQuery(
                  "select concat_ws(':', @@hostname, @@port, @@server_id), connection_id()")) {
        row.next();
        return new MySqlSession(row.getString(1), row.getLong(2), handshakeId);
      }
    }
  }

  /**
   * Returns the action that aborts a connection's transaction. Must be called on the transaction's
   * thread. The action adds its failures to its argument, as suppressed exceptions.
   */
  public Consumer<Exception> prepare(Connection connection, SecondConnection second)
      throws SQLException {
    String driver = connection.getMetaData().getDriverName();
    if (!driver.startsWith("MySQL")) {
      return cause -> abort(connection, driver.startsWith("PostgreSQL"), cause);
    }
    MySqlSession session = sessionOf(connection);
    return cause -> {
      if (abort(connection, false, cause)) {
        // The pool may have no second connection before the aborted call has been interrupted.
        Thread.ofPlatform().daemon().name("escrowmq-kill").start(() -> kill(session, second));
      }
    };
  }

  private MySqlSession sessionOf(Connection connection) throws SQLException {
    Object physical;
    Object handshakeId;
    try {
      Class<?> type = driverType(connection, "com.mysql.cj.jdbc.JdbcConnection");
      physical = connection.unwrap(type);
      handshakeId = type.getMethod("getId").invoke(physical);
    } catch (ReflectiveOperationException | SQLException e) { // a wrapper hides the driver
      return MySqlSession.of(connection, "");
    }
    MySqlSession session = sessions.get(physical);
    if (session == null || !session.handshakeId().equals(handshakeId)) {
      session = MySqlSession.of(connection, handshakeId);
      sessions.put(physical, session);
    }
    return session;
  }

  private static Class<?> driverType(Connection connection, String name)
      throws ClassNotFoundException, SQLException {
    ClassLoader driver = connection.unwrap(Connection.class).getClass().getClassLoader();
    return Class.forName(name, false, driver);
  }

  /** Returns false if the connection has gone back to its pool, or could not be aborted. */
  private static boolean abort(Connection connection, boolean postgres, Exception cause) {
    try {
      if (postgres) {
        Class<?> type = driverType(connection, "org.postgresql.PGConnection");
        type.getMethod("cancelQuery").invoke(connection.unwrap(type));
      }
    } catch (ReflectiveOperationException | SQLException | RuntimeException e) {
      cause.addSuppressed(e);
    }
    try {
      boolean open = !connection.isClosed();
      connection.abort(Runnable::run);
      return open;
    } catch (SQLException | RuntimeException e) {
      cause.addSuppressed(e);
      return false;
    }
  }

  private static void kill(MySqlSession target, SecondConnection second) {
    try {
      second.run(other -> kill(other, target));
    } catch (Exception e) { // any exception from the application's transaction manager
      LOG.log(
          System.Logger.Level.WARNING,
          "an aborted transaction keeps its locks until its statement ends",
          e);
    }
  }

  private static boolean kill(Connection other, MySqlSession target) throws SQLException {
    // On another server, the id belongs to an unrelated session.
    if (!MySqlSession.of(other, "").server().equals(target.server())) {
      throw new SQLException(
          "the statement was not cancelled, because a second connection did not reach "
              + target.server());
    }
    try (Statement statement = other.createStatement()) {
      statement.execute("kill " + target.id());
      return true;
    } catch (SQLException e) {
      if (e.getErrorCode() != MYSQL_NO_SUCH_THREAD) {
        throw e;
      }
      return false; // an idle session ends with its socket
    }
  }
}

package io.escrowmq.tables.internal;

import io.escrowmq.tables.PooledConnections;
import io.escrowmq.tables.PooledConnections.Reset;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** The plain JDBC transaction that contains a row of a library and the work of the application. */
public final class WorkTransaction {
  /**
   * Allows for the wait for another delivery's transaction. The odd value distinguishes this
   * timeout from one that the application has set.
   */
  private static final int NETWORK_TIMEOUT_MS = 60_001;

  private static final Pattern COMMIT = Pattern.compile("(?i)\\s*(commit|end)\\b");

  /** For the databases on which DDL commits too. */
  private static final Pattern COMMIT_OR_DDL =
      Pattern.compile(
          "(?i)\\s*(commit|start\\s+transaction|begin\\s*$|set\\s+autocommit|lock\\s+tables|truncate|rename"
              + "|alter\\s+table|(create|drop)(?!\\s+(\\w+\\s+){0,2}temporary))\\b");

  /** Only at the end of a script is the word certain not to be part of a literal. */
  private static final Pattern LAST_COMMIT = Pattern.compile("(?i);\\s*+commit[\\s;]*+$");

  /** The statements of a transaction. */
  public interface Body<T, X extends Exception> {
    T on(Connection connection) throws X, SQLException;
  }

  private WorkTransaction() {}

  /**
   * Runs a transaction on a borrowed connection, with a network timeout unless the pool sets one.
   *
   * @param afterCompletion runs after the commit or rollback, before the connection is returned
   */
  public static <T, X extends Exception> T run(
      DataSource pool, Body<T, X> body, Runnable afterCompletion) throws X, SQLException {
    try (Connection connection = pool.getConnection();
        Reset _ = limitWaits(connection);
        Reset _ = afterCompletion::run) {
      return run(connection, body);
    }
  }

  /** Runs a transaction on a connection that has none, and commits unless the body throws. */
  public static <T, X extends Exception> T run(Connection connection, Body<T, X> body)
      throws X, SQLException {
    PooledConnections.correctAutoCommit(connection);
    boolean autoCommit = connection.getAutoCommit();
    connection.setAutoCommit(false);
    try {
      T result = body.on(connection);
      ConfirmedCommit.commit(connection);
      connection.setAutoCommit(autoCommit);
      return result;
    } catch (Exception | Error e) { // any exception of the application
      PooledConnections.rollBack(connection, autoCommit, e);
      throw e;
    }
  }

  /** Sets a network timeout unless the pool sets one, until the result is closed. */
  public static Reset limitWaits(Connection connection) throws SQLException {
    return PooledConnections.replaceTimeout(connection, ms -> ms == 0, NETWORK_TIMEOUT_MS);
  }

  /** Lifts the timeout of {@link #limitWaits} for the application's statements. */
  public static Reset suspendTimeout(Connection connection) throws SQLException {
    return PooledConnections.replaceTimeout(connection, ms -> ms == NETWORK_TIMEOUT_MS, 0);
  }

  /** Returns the connection for the application's work, which refuses to commit. */
  public static Connection guard(Connection connection) throws SQLException {
    return new Guard(connection, Dialect.of(connection)).as(Connection.class);
  }

  /** Returns whether a statement commits its transaction, explicitly or implicitly. */
  public static boolean commits(Dialect dialect, String sql) {
    boolean ddlCommits =
        dialect == Dialect.MYSQL || dialect == Dialect.H2 || dialect == Dialect.ORACLE;
    return (ddlCommits ? COMMIT_OR_DDL : COMMIT).matcher(sql).lookingAt()
        || (sql.contains(";") && LAST_COMMIT.matcher(sql).find());
  }

  /** Handles the calls of a connection or a statement. Results are not wrapped. */
  private record Guard(Object target, Dialect dialect) implements InvocationHandler {
    <T> T as(Class<T> type) {
      return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, this));
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // a proxy equals only itself
    public @Nullable Object invoke(Object proxy, Method method, Object[] arguments)
        throws Throwable {
      if (commits(method.getName(), arguments)) {
        throw new SQLException(
            "the work of a message must not commit or turn on auto-commit, because a later failure would leave it half done: remove the commit or the DDL",
            "2D000");
      }
      try {
        Object result =
            method.getName().equals("equals")
                ? proxy == arguments[0]
                : method.invoke(target, arguments);
        Class<?> type = method.getReturnType();
        boolean wrapped = type == Connection.class || Statement.class.isAssignableFrom(type);
        return wrapped ? new Guard(result, dialect).as(type) : result;
      } catch (InvocationTargetException e) {
        throw e.getCause();
      }
    }

    private boolean commits(String method, Object[] arguments) {
      return switch (method) {
        case "commit" -> true;
        case "setAutoCommit" -> arguments[0].equals(true);
        case "prepareStatement", "execute", "executeUpdate", "executeLargeUpdate", "addBatch" ->
            arguments != null && WorkTransaction.commits(dialect, (String) arguments[0]);
        default -> false;
      };
    }
  }
}

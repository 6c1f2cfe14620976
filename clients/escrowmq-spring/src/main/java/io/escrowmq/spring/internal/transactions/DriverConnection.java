package io.escrowmq.spring.internal.transactions;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Reads the state of PostgreSQL's driver, on which this library does not depend. */
final class DriverConnection {
  private static final String POOLED = "com.zaxxer.hikari.pool.HikariProxyConnection";
  private static final String POSTGRES = "org.postgresql.jdbc.PgConnection";

  private static final ClassValue<Optional<Method>> STATE = accessor("getTransactionState");
  private static final ClassValue<Optional<Method>> AUTOSAVE = accessor("getAutosave");
  private static final ClassValue<Optional<Method>> QUERY_MODE = accessor("getPreferQueryMode");

  private DriverConnection() {}

  private static ClassValue<Optional<Method>> accessor(String name) {
    return new ClassValue<>() {
      @Override
      protected Optional<Method> computeValue(Class<?> type) {
        return Optional.ofNullable(ClassUtils.getMethodIfAvailable(type, name));
      }
    };
  }

  /**
   * Returns whether a commit in SQL can follow statements in their request. Layers other than
   * HikariCP and Spring's may have work of their own in {@code commit()}. With autosave, the driver
   * continues after a failed statement, and with simple queries, it hides which statement failed.
   */
  static boolean canPipeline(Connection connection) throws SQLException {
    Connection physical = physical(connection);
    return physical.getClass().getName().equals(POSTGRES)
        && read(AUTOSAVE, physical).equals("NEVER")
        && read(QUERY_MODE, physical).startsWith("EXTENDED");
  }

  /** Returns whether the server has reported a failed statement, after {@link #canPipeline}. */
  static boolean isAborted(Connection connection) throws SQLException {
    return !connection.isClosed() && read(STATE, physical(connection)).equals("FAILED");
  }

  private static Connection physical(Connection connection) throws SQLException {
    Connection pooled = DataSourceUtils.getTargetConnection(connection);
    return pooled.getClass().getName().equals(POOLED) ? pooled.unwrap(Connection.class) : pooled;
  }

  private static String read(ClassValue<Optional<Method>> accessor, Connection physical) {
    return accessor
        .get(physical.getClass())
        .map(method -> ReflectionUtils.invokeMethod(method, physical))
        .map(String::valueOf)
        .orElse("");
  }
}

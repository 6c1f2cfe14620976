package io.escrowmq.tables;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads the state of a connection from PostgreSQL's driver, on which this library does not depend.
 * EscrowMQ's libraries use this class; applications do not.
 *
 * @param physical the driver's own connection
 */
public record PostgresDriverState(Object physical) {

  private static final String POOLED = "com.zaxxer.hikari.pool.HikariProxyConnection";
  private static final String PHYSICAL = "org.postgresql.jdbc.PgConnection";
  private static final @Nullable Api API = Api.load();

  private record Api(
      Class<?> type, Method state, Method parameter, Method autosave, Method queryMode) {

    /** Returns null if the driver is absent or lacks the accessors. */
    static @Nullable Api load() {
      try {
        Class<?> type = Class.forName("org.postgresql.core.BaseConnection");
        return new Api(
            type,
            type.getMethod("getTransactionState"),
            type.getMethod("getParameterStatus", String.class),
            type.getMethod("getAutosave"),
            type.getMethod("getPreferQueryMode"));
      } catch (ReflectiveOperationException e) {
        return null;
      }
    }
  }

  /** Returns empty for another driver, and if the driver's connection is not accessible. */
  public static Optional<PostgresDriverState> of(Connection connection) throws SQLException {
    if (API == null || !connection.isWrapperFor(API.type())) {
      return Optional.empty();
    }
    // A monitoring proxy may wrap the unwrapped connection again.
    return Optional.<Object>of(connection.unwrap(API.type()))
        .filter(API.type()::isInstance)
        .map(PostgresDriverState::new);
  }

  /**
   * Returns whether a commit in SQL can follow statements in their request. Layers other than
   * HikariCP may have work of their own in {@code commit()}. With autosave, the driver continues
   * after a failed statement, and with simple queries, it hides which statement failed.
   */
  public static boolean canPipeline(Connection pooled) throws SQLException {
    Connection inner =
        pooled.getClass().getName().equals(POOLED) ? pooled.unwrap(Connection.class) : pooled;
    PostgresDriverState driver = new PostgresDriverState(inner);
    return API != null
        && API.type().isInstance(inner)
        && inner.getClass().getName().equals(PHYSICAL)
        && driver.read(API.autosave()).equals("NEVER")
        && driver.read(API.queryMode()).startsWith("EXTENDED");
  }

  /** Returns whether the driver knows that a transaction is open, and has not failed. */
  public static boolean isOpen(Connection connection) throws SQLException {
    return hasState(connection, "OPEN");
  }

  /** Returns whether the server has reported a failed statement of the open transaction. */
  public static boolean isAborted(Connection connection) throws SQLException {
    return !connection.isClosed() && hasState(connection, "FAILED");
  }

  private static boolean hasState(Connection connection, String state) throws SQLException {
    Optional<PostgresDriverState> driver = of(connection);
    return driver.isPresent() && driver.get().state().equals(state);
  }

  /** Returns IDLE, OPEN or FAILED. */
  public String state() throws SQLException {
    return read(Objects.requireNonNull(API).state());
  }

  /** Returns the last value of a setting that the server reports; "null" for any other. */
  public String parameter(String name) throws SQLException {
    return read(Objects.requireNonNull(API).parameter(), name);
  }

  private String read(Method accessor, Object... arguments) throws SQLException {
    try {
      return String.valueOf(accessor.invoke(physical, arguments));
    } catch (ReflectiveOperationException e) {
      throw new SQLException("PostgreSQL's driver failed in " + accessor.getName(), e);
    }
  }
}

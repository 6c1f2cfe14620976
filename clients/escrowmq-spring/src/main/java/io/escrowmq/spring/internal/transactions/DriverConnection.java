package io.escrowmq.spring.internal.transactions;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The connection of a known driver, directly behind HikariCP. Any other layer may have work of its
 * own in {@code commit()}, or may hide errors.
 */
record DriverConnection(Connection physical, boolean isPostgres) {

  private static final String POOLED = "com.zaxxer.hikari.pool.HikariProxyConnection";
  private static final String POSTGRES = "org.postgresql.jdbc.PgConnection";
  private static final Set<String> MYSQL =
      Set.of("org.mariadb.jdbc.Connection", "com.mysql.cj.jdbc.ConnectionImpl");

  /** MySQL's and MariaDB's ER_CANT_CHANGE_TX_CHARACTERISTICS. */
  private static final int TRANSACTION_IN_PROGRESS = 1568;

  private static final ClassValue<Optional<Method>> STATE = accessor("getTransactionState");
  private static final ClassValue<Optional<Method>> AUTOSAVE = accessor("getAutosave");
  private static final ClassValue<Optional<Method>> QUERY_MODE = accessor("getPreferQueryMode");

  private static ClassValue<Optional<Method>> accessor(String name) {
    return new ClassValue<>() {
      @Override
      protected Optional<Method> computeValue(Class<?> type) {
        return Optional.ofNullable(ClassUtils.getMethodIfAvailable(type, name));
      }
    };
  }

  static Optional<DriverConnection> behind(Connection pooled) throws SQLException {
    if (!pooled.getClass().getName().equals(POOLED)) {
      return Optional.empty();
    }
    // HikariCP returns its delegate.
    Connection physical = pooled.unwrap(Connection.class);
    String type = physical.getClass().getName();
    DriverConnection found = new DriverConnection(physical, type.equals(POSTGRES));
    // With autosave, the driver undoes a failed insert, and lets the transaction continue. With
    // simple queries, it sends the commit after a failed insert, which hides what has failed.
    boolean known =
        found.isPostgres
            ? found.read(AUTOSAVE).equals("NEVER")
                && found.read(QUERY_MODE).startsWith("EXTENDED")
                && !found.read(STATE).isEmpty()
            : MYSQL.contains(type);
    return known ? Optional.of(found) : Optional.empty();
  }

  /** Returns whether PostgreSQL has reported a failed statement in a transaction that is open. */
  boolean isAborted() {
    return isPostgres && read(STATE).equals("FAILED");
  }

  /** Returns whether MySQL or MariaDB may have rolled the whole transaction back for an error. */
  boolean mayHaveRolledBack(SQLException error) {
    // Invalid data, a violated constraint and an invalid statement undo only the statement.
    if (isPostgres || String.valueOf(error.getSQLState()).matches("(22|23|42)...")) {
      return false;
    }
    // The effect of other errors depends on settings such as innodb_rollback_on_timeout. This
    // statement fails within a transaction, and else gives the next one the default access mode.
    try (Statement statement = physical.createStatement()) {
      statement.execute("set transaction read write");
      return true;
    } catch (SQLException e) {
      return e.getErrorCode() != TRANSACTION_IN_PROGRESS;
    }
  }

  private String read(ClassValue<Optional<Method>> accessor) {
    Method method = accessor.get(physical.getClass()).orElse(null);
    return method == null ? "" : Objects.toString(ReflectionUtils.invokeMethod(method, physical));
  }
}

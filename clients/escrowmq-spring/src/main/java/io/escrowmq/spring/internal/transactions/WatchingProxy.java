package io.escrowmq.spring.internal.transactions;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Array;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reports the calls of a connection, or of its statements, results or metadata, to a {@link
 * WatchedConnection}.
 */
final class WatchingProxy implements InvocationHandler {

  private static final List<String> PLAIN_VERBS =
      List.of("select", "insert", "update", "delete", "with", "merge");

  /** The prefixes of a connection's methods that change neither transaction nor session. */
  private static final List<String> PASSIVE_PREFIXES = List.of("get", "is", "clear", "create");

  private final WatchedConnection watched;
  private final Object target;

  /** The proxy of the connection; null if the target is the connection. */
  private final @Nullable Object connection;

  /** The SQL of a prepared statement. */
  private final @Nullable Object sql;

  /** The proxy of the statement that has produced a result set. */
  private final @Nullable Object producer;

  private WatchingProxy(
      WatchedConnection watched,
      Object target,
      @Nullable Object connection,
      @Nullable Object sql,
      @Nullable Object producer) {
    this.watched = watched;
    this.target = target;
    this.connection = connection;
    this.sql = sql;
    this.producer = producer;
  }

  static Connection create(WatchedConnection watched) {
    return (Connection)
        new WatchingProxy(watched, watched.target(), null, null, null).as(Connection.class);
  }

  static @Nullable WatchedConnection watchedBehind(Connection connection) {
    return connection instanceof Proxy
            && Proxy.getInvocationHandler(connection) instanceof WatchingProxy handler
        ? handler.watched
        : null;
  }

  /**
   * Returns whether SQL is one query or change of rows, which can end or undo a transaction only by
   * failing, and does not depend on a deferred inbox row. False is always safe.
   */
  static boolean isPlain(String sql) {
    String text = sql.stripLeading();
    for (String verb : PLAIN_VERBS) {
      if (text.regionMatches(true, 0, verb, 0, verb.length())) {
        return text.indexOf(';') < 0
            && !text.contains("escrow_inbox")
            && !text.contains("set_config");
      }
    }
    return false;
  }

  private Object as(Class<?> type) {
    return Proxy.newProxyInstance(
        WatchingProxy.class.getClassLoader(), new Class<?>[] {type}, this);
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // a proxy equals only itself
  public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments)
      throws Throwable {
    Object first = arguments == null ? null : arguments[0];
    switch (method.getName()) {
      case "equals" -> {
        return proxy == first;
      }
      case "getConnection" -> {
        return connection;
      }
      case "hashCode", "toString" -> {}
      case "unwrap" -> watched.stopWatching();
      default -> {
        if (connection == null) {
          return onConnection(proxy, method, arguments);
        }
        return watch(
            proxy,
            method,
            method.getName().startsWith("execute")
                ? execute(method, arguments, first == null ? sql : first)
                : call(method, arguments));
      }
    }
    return call(method, arguments);
  }

  /** Wraps a returned object that leads to the connection, or else ends the watch. */
  private @Nullable Object watch(Object proxy, Method method, @Nullable Object result)
      throws SQLException {
    Class<?> type = method.getReturnType();
    if (result == null || type.isPrimitive()) {
      return result;
    }
    if (type == Statement.class && producer != null) {
      return producer;
    }
    if (type == ResultSet.class || type == Statement.class) {
      Object source = target instanceof Statement ? proxy : null;
      return new WatchingProxy(watched, result, connection, null, source).as(type);
    }
    // Applications cast cursors and arrays to the driver's classes.
    if (result instanceof ResultSet || result instanceof Array) {
      watched.stopWatching();
    }
    return result;
  }

  private @Nullable Object onConnection(Object proxy, Method method, Object @Nullable [] arguments)
      throws Throwable {
    String name = method.getName();
    switch (name) {
      case "prepareStatement", "prepareCall", "createStatement", "getMetaData" -> {
        Object created = Objects.requireNonNull(call(method, arguments));
        Object text = arguments == null ? null : arguments[0];
        return new WatchingProxy(watched, created, proxy, text, null).as(method.getReturnType());
      }
      case "commit" -> {
        watched.commit();
        return null;
      }
      case "rollback" -> {
        if (arguments == null) {
          watched.rollback();
          return null;
        }
        watched.beforeChange();
      }
      case "setAutoCommit" ->
          watched.beforeAutoCommit(arguments != null && Boolean.TRUE.equals(arguments[0]));
      case "close", "abort" -> watched.onEnd();
      default -> {
        if (!isPassive(name)) {
          watched.beforeChange();
        }
      }
    }
    return watch(proxy, method, call(method, arguments));
  }

  private static boolean isPassive(String name) {
    for (String prefix : PASSIVE_PREFIXES) {
      if (name.startsWith(prefix)) {
        return true;
      }
    }
    return false;
  }

  private @Nullable Object execute(
      Method method, Object @Nullable [] arguments, @Nullable Object executed) throws Throwable {
    Statement statement = (Statement) target;
    // A batch can continue after an error. A result set that fetches or updates rows can fail
    // later.
    watched.beforeStatement(
        executed instanceof String text
            && isPlain(text)
            && !method.getName().endsWith("Batch")
            && statement.getFetchSize() == 0
            && statement.getResultSetConcurrency() == ResultSet.CONCUR_READ_ONLY);
    try {
      return call(method, arguments);
    } catch (SQLException e) {
      watched.onError(e);
      throw e;
    }
  }

  private @Nullable Object call(Method method, Object @Nullable [] arguments) throws Throwable {
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      throw e.getTargetException();
    }
  }
}

package io.escrowmq.spring.internal.transactions;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionProxy;

/**
 * The proxy of a borrowed connection. While a read-write transaction is attached, the proxy reports
 * the calls that can end, undo or change that transaction. Otherwise it passes everything on.
 */
public final class WatchingProxy implements InvocationHandler {
  private final Connection target;
  private @Nullable WatchedConnection watched;

  private WatchingProxy(Connection target) {
    this.target = target;
  }

  static Connection around(Connection target) {
    return (Connection) proxy(ConnectionProxy.class, new WatchingProxy(target));
  }

  private static Object proxy(Class<?> type, InvocationHandler handler) {
    return Proxy.newProxyInstance(
        WatchingProxy.class.getClassLoader(), new Class<?>[] {type}, handler);
  }

  static Optional<WatchingProxy> behind(Connection connection) {
    return connection instanceof Proxy
            && Proxy.getInvocationHandler(connection) instanceof WatchingProxy handler
        ? Optional.of(handler)
        : Optional.empty();
  }

  /** Returns the connection for EscrowMQ's own statements, which need no watching. */
  public static Connection targetOf(Connection connection) {
    return behind(connection).map(it -> it.target).orElse(connection);
  }

  boolean isAttached() {
    return watched != null;
  }

  void attach(@Nullable WatchedConnection transaction) {
    watched = transaction;
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // a proxy equals only itself
  public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
    String name = method.getName();
    WatchedConnection current = watched;
    if (name.equals("equals")) {
      return proxy == arguments[0];
    }
    if (current != null) {
      return watch(current, (Connection) proxy, method, arguments);
    }
    return name.equals("getTargetConnection") ? target : call(target, method, arguments);
  }

  private @Nullable Object watch(
      WatchedConnection current, Connection proxy, Method method, Object[] arguments)
      throws Throwable {
    Object first = arguments == null ? null : arguments[0];
    switch (method.getName()) {
      case "prepareStatement", "prepareCall", "createStatement", "getMetaData" -> {
        current.begin();
        Object created = Objects.requireNonNull(call(target, method, arguments));
        return proxy(method.getReturnType(), new Child(created, proxy, first));
      }
      case "commit" -> current.commit();
      case "rollback" -> current.rollback((Savepoint) first);
      case "setSavepoint" -> {
        return current.setSavepoint((String) first);
      }
      case "getTargetConnection" -> {
        current.onUnwrap();
        return target;
      }
      default -> {
        current.beforeCall(method.getName(), first);
        return call(target, method, arguments);
      }
    }
    return null;
  }

  private static @Nullable Object call(Object target, Method method, Object[] arguments)
      throws Throwable {
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      throw e.getTargetException();
    }
  }

  /** Handles a statement or the metadata. Both lead back to the proxy of the connection. */
  private final class Child implements InvocationHandler {
    private final Object child;
    private final Connection connection;
    private final @Nullable Object preparedSql;

    Child(Object child, Connection connection, @Nullable Object preparedSql) {
      this.child = child;
      this.connection = connection;
      this.preparedSql = preparedSql;
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // a proxy equals only itself
    public @Nullable Object invoke(Object proxy, Method method, Object[] arguments)
        throws Throwable {
      return switch (method.getName()) {
        case "equals" -> proxy == arguments[0];
        case "getConnection" -> connection;
        default -> {
          Object result = report(method, arguments);
          yield method.getReturnType() == ResultSet.class && result instanceof ResultSet rows
              ? WatchedResultSet.of(rows, proxy instanceof Statement it ? it : null)
              : result;
        }
      };
    }

    private @Nullable Object report(Method method, Object[] arguments) throws Throwable {
      WatchedConnection current = watched;
      String name = method.getName();
      if (current != null && name.equals("unwrap")) {
        current.onUnwrap();
      }
      if (current == null || !(name.startsWith("execute") || name.equals("addBatch"))) {
        return call(child, method, arguments);
      }
      // The batch of a plain statement has no text, and was reported by addBatch.
      String sql = (arguments == null ? preparedSql : arguments[0]) instanceof String it ? it : "";
      boolean plain = current.beforeStatement(sql);
      try {
        Object result = call(child, method, arguments);
        if (!plain) {
          current.afterStatement(sql);
        }
        return result;
      } catch (SQLException e) {
        current.onError(e);
        throw e;
      }
    }
  }
}

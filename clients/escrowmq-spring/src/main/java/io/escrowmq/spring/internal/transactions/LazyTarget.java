package io.escrowmq.spring.internal.transactions;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.Objects;
import javax.sql.DataSource;
import org.springframework.aop.support.AopUtils;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.util.ReflectionUtils;

/**
 * Reports the statements behind a lazy connection proxy to {@link SilentRollbackDetector}, on
 * MariaDB and MySQL. The proxy has no callback for its first statement, and acquiring the
 * connection earlier could select another tenant. Thread-safe.
 */
final class LazyTarget extends DelegatingDataSource {

  /** Final, unlike the inherited field, because other threads use the proxy without a lock. */
  private final DataSource pool;

  private LazyTarget(DataSource pool) {
    this.pool = pool;
  }

  /** Inserts an instance between the proxy and its pool, once. */
  static synchronized LazyTarget of(LazyConnectionDataSourceProxy proxy) {
    if (proxy.getTargetDataSource() instanceof LazyTarget present) {
      return present;
    }
    LazyTarget inserted = new LazyTarget(Objects.requireNonNull(proxy.getTargetDataSource()));
    proxy.setTargetDataSource(inserted);
    return inserted;
  }

  @Override
  public DataSource getTargetDataSource() {
    return pool;
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // a proxy equals only itself
  public Connection getConnection() throws SQLException {
    Connection target = pool.getConnection();
    if (!SilentRollbackDetector.restartsSilently(target)) {
      return target;
    }
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          Class<?> result = method.getReturnType();
          if (Statement.class.isAssignableFrom(result) || result == Savepoint.class) {
            SilentRollbackDetector.beforeStatement(this, (Connection) proxy);
          }
          return ReflectionUtils.isEqualsMethod(method)
              ? proxy == arguments[0]
              : AopUtils.invokeJoinpointUsingReflection(target, method, arguments);
        };
    return (Connection)
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {Connection.class}, handler);
  }
}

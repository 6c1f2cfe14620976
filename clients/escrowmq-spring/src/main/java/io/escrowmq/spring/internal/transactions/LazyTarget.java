package io.escrowmq.spring.internal.transactions;

import java.lang.invoke.VarHandle;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.util.ReflectionUtils;

/**
 * Reports the statements behind a lazy connection proxy to {@link SilentRollbackDetector}, on
 * MariaDB and MySQL. The proxy has no callback for its first statement, and acquiring the
 * connection earlier could select another tenant. Thread-safe.
 */
final class LazyTarget extends DelegatingDataSource implements MethodInterceptor {

  private static final Logger log = LoggerFactory.getLogger(LazyTarget.class);

  /** Final, unlike the inherited field, because other threads use the proxy without a lock. */
  private final DataSource pool;

  private final AtomicBoolean hasWarned = new AtomicBoolean();

  private LazyTarget(DataSource pool) {
    this.pool = pool;
  }

  /** Inserts an instance between the proxy and its pool, once. */
  static synchronized LazyTarget of(LazyConnectionDataSourceProxy proxy) {
    if (proxy.getTargetDataSource() instanceof LazyTarget present) {
      return present;
    }
    if (proxy.getTargetDataSource() instanceof Advised advised
        && advised.getAdvisorCount() > 0
        && advised.getAdvisors()[0].getAdvice() instanceof LazyTarget present) {
      return present;
    }
    LazyTarget inserted = new LazyTarget(Objects.requireNonNull(proxy.getTargetDataSource()));
    DataSource target = inserted.withClassOfPool();
    VarHandle.releaseFence(); // other threads read the target without a lock
    proxy.setTargetDataSource(target);
    return inserted;
  }

  /** An application may cast the target of its proxy, for example to add a tenant. */
  private DataSource withClassOfPool() {
    try {
      ProxyFactory factory = new ProxyFactory(pool);
      factory.setProxyTargetClass(true);
      factory.addAdvice(this);
      return (DataSource) factory.getProxy();
    } catch (RuntimeException e) { // a final class, or a native image
      log.debug("{} cannot be subclassed", pool.getClass(), e);
      return this;
    }
  }

  @Override
  public @Nullable Object invoke(MethodInvocation call) throws Throwable {
    return call.getMethod().getName().equals("getConnection") && call.getArguments().length == 0
        ? getConnection()
        : call.proceed();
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
    ImplicitCommitWatcher implicitCommits = new ImplicitCommitWatcher(target, hasWarned);
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          Class<?> result = method.getReturnType();
          if (Statement.class.isAssignableFrom(result) || result == Savepoint.class) {
            SilentRollbackDetector.beforeStatement(this, (Connection) proxy);
          }
          if (ReflectionUtils.isEqualsMethod(method)) {
            return proxy == arguments[0];
          }
          Object value = AopUtils.invokeJoinpointUsingReflection(target, method, arguments);
          return value instanceof Statement statement
                  && SilentRollbackDetector.watches(this, (Connection) proxy)
              ? implicitCommits.watch(statement, result, arguments)
              : value;
        };
    return (Connection)
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {Connection.class}, handler);
  }
}

package io.escrowmq.spring.internal.transactions;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Carries the savepoint of {@link SilentRollbackDetector} across a statement that commits
 * implicitly, behind a lazy connection proxy on MariaDB and MySQL. Applications for 1.0.0 run such
 * statements in sending transactions. The savepoint is verified before the statement and set again
 * after it, so a rollback on either side is still detected. One instance belongs to one connection.
 */
final class ImplicitCommitWatcher {

  private static final Logger log = LoggerFactory.getLogger(ImplicitCommitWatcher.class);

  /** Statements on temporary tables do not commit. Any other implicit commit fails the check. */
  private static final Pattern COMMITS =
      Pattern.compile(
          "\\s*+(?:truncate|alter|rename|optimize|analyze\\s+table"
              + "|(?:create|drop)(?!\\s+(?:or\\s+replace\\s+)?temporary\\s|\\s+prepare\\s))\\s",
          Pattern.CASE_INSENSITIVE);

  /** The class of SQL states for syntax errors and missing objects, which roll nothing back. */
  private static final String INVALID_STATEMENT = "42";

  private final Connection connection;
  private final AtomicBoolean hasWarned;

  /**
   * Creates a watcher.
   *
   * @param hasWarned shared by the connections of a data source
   */
  ImplicitCommitWatcher(Connection connection, AtomicBoolean hasWarned) {
    this.connection = connection;
    this.hasWarned = hasWarned;
  }

  private static boolean commitsImplicitly(@Nullable Object sql) {
    return sql instanceof String text && COMMITS.matcher(text).lookingAt();
  }

  /**
   * Wraps a statement that may commit implicitly, and returns any other unchanged.
   *
   * @param type the interface that the application has asked for
   * @param creation the arguments of the call that has created the statement
   */
  @SuppressWarnings("ReferenceEquality") // a proxy equals only itself
  Object watch(Statement statement, Class<?> type, Object @Nullable [] creation) {
    boolean isPrepared = type != Statement.class;
    if (isPrepared && (creation == null || !commitsImplicitly(creation[0]))) {
      return statement;
    }
    InvocationHandler handler =
        (proxy, method, given) -> {
          Object[] arguments = given == null ? new Object[0] : given;
          if (ReflectionUtils.isEqualsMethod(method)) {
            return proxy == arguments[0];
          }
          return method.getName().startsWith("execute")
                  && (arguments.length == 0 ? isPrepared : commitsImplicitly(arguments[0]))
              ? execute(statement, method, arguments)
              : AopUtils.invokeJoinpointUsingReflection(statement, method, arguments);
        };
    return Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {type}, handler);
  }

  private @Nullable Object execute(Statement statement, Method method, Object[] arguments)
      throws Throwable {
    if (!SilentRollbackDetector.releaseSavepoint(connection)) {
      // The savepoint stays missing, which fails the commit of a sending transaction.
      return AopUtils.invokeJoinpointUsingReflection(statement, method, arguments);
    }
    Object result;
    try {
      result = AopUtils.invokeJoinpointUsingReflection(statement, method, arguments);
    } catch (SQLException e) {
      if (String.valueOf(e.getSQLState()).startsWith(INVALID_STATEMENT)) {
        SilentRollbackDetector.renewSavepoint(connection);
      }
      throw e;
    }
    SilentRollbackDetector.renewSavepoint(connection);
    if (!hasWarned.getAndSet(true)) {
      log.warn(
          "A statement such as TRUNCATE has committed a transaction implicitly. If such a"
              + " transaction fails later, its earlier changes stay, with or without their"
              + " messages. Run the statement outside the transaction");
    }
    return result;
  }
}

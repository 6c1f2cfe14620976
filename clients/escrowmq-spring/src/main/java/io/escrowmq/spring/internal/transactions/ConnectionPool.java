package io.escrowmq.spring.internal.transactions;

import java.lang.reflect.Method;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The pool behind an application's data source.
 *
 * @param size the current maximum number of connections
 */
public record ConnectionPool(DataSource source, int size) {
  private static final Logger log = LoggerFactory.getLogger(ConnectionPool.class);

  /**
   * The methods that return the maximum pool size in HikariCP, DBCP, Tomcat, Druid, Oracle UCP and
   * c3p0.
   */
  private static final List<String> SIZE_GETTER_NAMES =
      List.of("getMaximumPoolSize", "getMaxTotal", "getMaxActive", "getMaxPoolSize");

  private static final ClassValue<List<Method>> SIZE_GETTERS =
      new ClassValue<>() {
        @Override
        protected List<Method> computeValue(Class<?> type) {
          return SIZE_GETTER_NAMES.stream()
              .map(name -> ClassUtils.getMethodIfAvailable(type, name))
              .filter(Objects::nonNull)
              .filter(Method::trySetAccessible)
              .toList();
        }
      };

  private static final int MAX_WRAPPERS = 10;

  /**
   * Returns the pool that would lend this thread a connection; empty if its size is unknown. Takes
   * no connection.
   */
  public static Optional<ConnectionPool> behind(DataSource source) {
    DataSource layer = source;
    for (int i = 0; i < MAX_WRAPPERS; i++) {
      for (Method getter : SIZE_GETTERS.get(layer.getClass())) {
        if (ReflectionUtils.invokeMethod(getter, layer) instanceof Integer size && size > 0) {
          return Optional.of(new ConnectionPool(layer, size));
        }
      }
      DataSource inner = unwrapped(layer);
      if (inner.equals(layer)) {
        break;
      }
      layer = inner;
    }
    return Optional.empty();
  }

  private static DataSource unwrapped(DataSource source) {
    if (source instanceof DelegatingDataSource wrapper) {
      return Objects.requireNonNullElse(wrapper.getTargetDataSource(), source);
    }
    try {
      if (source instanceof AbstractRoutingDataSource routing) {
        // A router reveals its current target only for a type that the router itself lacks.
        return routing.isWrapperFor(AutoCloseable.class)
                && routing.unwrap(AutoCloseable.class) instanceof DataSource target
            ? target
            : source;
      }
      return Objects.requireNonNullElse(source.unwrap(DataSource.class), source);
    } catch (SQLException | RuntimeException e) {
      log.trace("{} does not reveal a pool behind it", source.getClass(), e);
      return source;
    }
  }
}

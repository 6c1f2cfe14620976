package io.escrowmq.spring.internal.sagas;

import java.lang.reflect.Method;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Keeps saga steps from taking every connection of the application's pool. All steps together leave
 * one connection free, so that the rest of the application can still use the database, and a step
 * that needs a second connection can finish. Steps that call external services leave one more free
 * for the other steps. Thread-safe.
 */
public final class StepConnectionLimit {
  private static final Logger log = LoggerFactory.getLogger(StepConnectionLimit.class);

  /**
   * The methods that return the maximum pool size in HikariCP, DBCP, Tomcat, Druid, Oracle UCP and
   * c3p0.
   */
  private static final List<String> SIZE_GETTERS =
      List.of("getMaximumPoolSize", "getMaxTotal", "getMaxActive", "getMaxPoolSize");

  private static final int MAX_WRAPPERS = 10;

  private final Semaphore all;
  private final Semaphore outside;

  StepConnectionLimit(int poolSize) {
    this.all = new Semaphore(Math.max(1, poolSize - 1), true);
    this.outside = new Semaphore(Math.max(1, poolSize - 2), true);
  }

  /** Returns the limit for a data source, and logs how it restricts the steps' concurrency. */
  public static StepConnectionLimit of(DataSource source, List<DeclaredStep> steps) {
    OptionalInt size = poolSize(source);
    StepConnectionLimit limit = new StepConnectionLimit(size.orElse(Integer.MAX_VALUE));
    int allThreads = threads(steps.stream().filter(it -> it.annotation().transactional()));
    int outsideThreads = threads(steps.stream().filter(DeclaredStep::callsOutsideInTransaction));
    if (size.isEmpty()) {
      log.info(
          "Saga steps use up to {} connections; the size of the pool is unknown, and must be larger",
          allThreads);
    } else if (outsideThreads > limit.outside.availablePermits()) {
      log.warn(
          "Outside saga steps have {} threads that hold a connection while they call a provider, but"
              + " the pool has {} connections, so only {} calls run at once. Enlarge the pool, lower"
              + " the concurrency, or set transactional = false on steps that write nothing",
          outsideThreads,
          size.getAsInt(),
          limit.outside.availablePermits());
    } else if (allThreads > limit.all.availablePermits()) {
      log.info(
          "Saga steps have {} threads, but the pool has {} connections, so only {} steps run at once",
          allThreads,
          size.getAsInt(),
          limit.all.availablePermits());
    }
    return limit;
  }

  private static int threads(Stream<DeclaredStep> steps) {
    return steps.mapToInt(it -> it.annotation().concurrency()).sum();
  }

  /** Returns the maximum size of the pool behind any wrappers; empty if there is no known limit. */
  static OptionalInt poolSize(DataSource source) {
    DataSource layer = source;
    for (int i = 0; i < MAX_WRAPPERS; i++) {
      OptionalInt size = declaredSize(layer);
      if (size.isPresent()) {
        return size;
      }
      layer = unwrapped(layer);
    }
    return OptionalInt.empty();
  }

  private static OptionalInt declaredSize(DataSource pool) {
    return SIZE_GETTERS.stream()
        .map(name -> ClassUtils.getMethodIfAvailable(pool.getClass(), name))
        .filter(Objects::nonNull)
        .filter(Method::trySetAccessible)
        .mapToInt(
            getter -> ReflectionUtils.invokeMethod(getter, pool) instanceof Integer size ? size : 0)
        .filter(size -> size > 0)
        .findFirst();
  }

  private static DataSource unwrapped(DataSource source) {
    if (source instanceof DelegatingDataSource wrapper) {
      return Objects.requireNonNullElse(wrapper.getTargetDataSource(), source);
    }
    try {
      return Objects.requireNonNullElse(source.unwrap(DataSource.class), source);
    } catch (SQLException | RuntimeException e) {
      log.debug("{} does not reveal a pool behind it", source.getClass(), e);
      return source;
    }
  }

  /**
   * Waits until the limit allows a step to take another connection, and then runs the transaction.
   */
  <T> T run(boolean callsOutside, Callable<T> transaction) throws Exception {
    return callsOutside
        ? withPermit(outside, () -> withPermit(all, transaction))
        : withPermit(all, transaction);
  }

  private static <T> T withPermit(Semaphore permits, Callable<T> work) throws Exception {
    permits.acquire();
    try {
      return work.call();
    } finally {
      permits.release();
    }
  }
}

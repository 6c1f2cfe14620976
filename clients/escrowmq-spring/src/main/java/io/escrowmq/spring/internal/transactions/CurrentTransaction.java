package io.escrowmq.spring.internal.transactions;

import io.escrowmq.tables.internal.Dialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.Ordered;
import org.springframework.core.PriorityOrdered;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.ConnectionProxy;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/**
 * The state of the current thread's transaction, as {@link WatchedTransactions} reports it. Spring
 * suspends and resumes it with the transaction. Confined to the transaction's thread.
 *
 * <p>The last steps run in the proxy's commit. JTA, and a JPA provider with connections of its own,
 * bypass the proxy; the steps then run in the last callback before the commit.
 */
public final class CurrentTransaction implements TransactionSynchronization, PriorityOrdered {
  private static final Logger log = LoggerFactory.getLogger(CurrentTransaction.class);

  /** The innermost transaction in its last callbacks, where Spring may have forgotten it. */
  private static final ThreadLocal<@Nullable CurrentTransaction> COMPLETING = new ThreadLocal<>();

  private final TransactionExecution execution;
  private final @Nullable PlatformTransactionManager jta;

  /** The thread-bound resources that this transaction commits, by their keys. */
  private final Map<Object, Object> resources =
      new HashMap<>(TransactionSynchronizationManager.getResourceMap());

  private final Queue<Runnable> lastSteps = new ArrayDeque<>(2);
  private @Nullable Connection connection;
  private @Nullable WatchingProxy proxy;
  private @Nullable WatchedConnection watched;
  private @Nullable JpaTransaction unwatchedJpa;
  private @Nullable CurrentTransaction outer;
  private Stage stage = Stage.RUNNING;
  private boolean hasMessages;
  private boolean ownedByMethod;

  private enum Stage {
    RUNNING,
    /** The manager has announced the commit or the rollback. */
    ENDING,
    /** Like ENDING, and no further step runs before the commit. */
    PAST_LAST_STEP,
    COMMITTED,
    NOT_COMMITTED
  }

  /** The position of the calling code relative to a transaction. */
  public enum Phase {
    NONE,
    OPEN,
    /** In a callback of a transaction that has committed, and may have written. */
    AFTER_COMMIT,
    /** In a callback of a transaction that has rolled back, or was read-only. */
    AFTER_NO_CHANGE
  }

  /**
   * Creates the state of a transaction that has just begun.
   *
   * @param jta the manager, if databases enlist in its transactions automatically
   * @param foreign the thread's resources that belong to outer transactions
   */
  CurrentTransaction(
      TransactionExecution execution, @Nullable PlatformTransactionManager jta, Set<?> foreign) {
    this.execution = execution;
    this.jta = jta;
    resources.values().removeIf(foreign::contains);
  }

  /** Attaches this transaction to its connection. */
  void watch() throws SQLException {
    for (Object resource : resources.values()) {
      if (resource instanceof ConnectionHolder holder && holder.getConnectionHandle() != null) {
        Connection bound = holder.getConnection();
        connection = bound;
        // A JDBC manager can begin on the connection of a JPA transaction, which keeps the proxy.
        proxy = WatchingProxy.behind(bound).filter(it -> !it.isAttached()).orElse(null);
        watched =
            new WatchedConnection(proxy == null ? bound : WatchingProxy.targetOf(bound), this);
        if (proxy != null) {
          proxy.attach(watched);
        } else {
          unwatchedJpa = JpaTransaction.among(resources.values()).orElse(null);
          if (!isLazy(bound)) {
            watched.onExposure();
          }
        }
        return;
      }
    }
  }

  /** A lazy connection may select its tenant by what the application does next. */
  private static boolean isLazy(Connection bound) {
    return WatchingProxy.targetOf(bound) instanceof ConnectionProxy;
  }

  /**
   * Returns the phase of this thread.
   *
   * @param bound the thread-bound resource of the messaging database
   */
  public static Phase phase(@Nullable Object bound) {
    boolean reported = TransactionSynchronizationManager.isActualTransactionActive();
    if (!reported || !TransactionSynchronizationManager.isSynchronizationActive()) {
      return completing(_ -> true)
          .map(CurrentTransaction::ownPhase)
          .orElse(reported ? Phase.AFTER_COMMIT : Phase.NONE);
    }
    // A @Transactional method in a callback joins the completed transaction, and never commits.
    return find()
        .or(() -> completing(it -> bound == null || it.resources.containsValue(bound)))
        .map(CurrentTransaction::ownPhase)
        .orElse(Phase.OPEN);
  }

  private Phase ownPhase() {
    if (isOpen()) {
      return Phase.OPEN;
    }
    return stage == Stage.NOT_COMMITTED || execution.isReadOnly()
        ? Phase.AFTER_NO_CHANGE
        : Phase.AFTER_COMMIT;
  }

  boolean isOpen() {
    return stage.compareTo(Stage.COMMITTED) < 0
        && (unwatchedJpa == null || unwatchedJpa.isActive());
  }

  /** Returns the innermost matching transaction that runs its last callbacks. */
  private static Optional<CurrentTransaction> completing(Predicate<CurrentTransaction> filter) {
    for (CurrentTransaction it = COMPLETING.get(); it != null; it = it.outer) {
      if (!it.execution.isCompleted() && filter.test(it)) {
        return Optional.of(it);
      }
    }
    return Optional.empty();
  }

  /** Returns whether this thread runs a callback after a commit, even in a new transaction. */
  static boolean isInCallbackOfCommit() {
    return completing(it -> it.ownPhase() == Phase.AFTER_COMMIT).isPresent();
  }

  /** Returns the connection of a completed transaction of this thread, even a suspended one. */
  static Optional<Connection> completedConnection(DataSource source) {
    Object key = TransactionSynchronizationUtils.unwrapResourceIfNecessary(source);
    return completing(it -> it.resources.containsKey(key))
        .map(it ->
            it.resources.get(key) instanceof ConnectionHolder holder
                    && holder.getConnectionHandle() != null
                ? holder.getConnection()
                : null);
  }

  /** Returns the current transaction; empty if there is none, or if its manager is not watched. */
  public static Optional<CurrentTransaction> find() {
    return callback(CurrentTransaction.class, _ -> true);
  }

  static Optional<CurrentTransaction> of(TransactionExecution execution) {
    return callback(CurrentTransaction.class, it -> it.execution.equals(execution));
  }

  /** Returns the first matching callback of the current transaction. */
  public static <T> Optional<T> callback(Class<T> type, Predicate<T> filter) {
    if (TransactionSynchronizationManager.isSynchronizationActive()) {
      for (Object callback : TransactionSynchronizationManager.getSynchronizations()) {
        if (type.isInstance(callback) && filter.test(type.cast(callback))) {
          return Optional.of(type.cast(callback));
        }
      }
    }
    return Optional.empty();
  }

  /** Returns whether the transaction commits the given thread-bound resource. */
  boolean commits(@Nullable Object resource) {
    return isGlobal() || (resource != null && resources.containsValue(resource));
  }

  /** Returns whether this is a JTA transaction. */
  public boolean isGlobal() {
    return jta != null;
  }

  /** Returns whether no code of the application can run between the last steps and the commit. */
  public boolean endsAfterLastSteps() {
    return !isGlobal() && unwatchedJpa == null;
  }

  /** Returns the transaction's connection; empty under JTA, or if it is read-only. */
  public Optional<WatchedConnection> connection() {
    return Optional.ofNullable(watched);
  }

  /** Called before each of EscrowMQ's own uses of the connection. */
  void beforeUse() throws SQLException {
    if (watched != null && proxy != null) {
      watched.begin();
    } else if (watched != null && connection != null) {
      if (isLazy(connection) && watched.begin() == Dialect.MYSQL) {
        throw new IllegalStateException(
            "a deadlock could go unnoticed behind this lazy connection: declare the"
                + " EntityManagerFactory as a LocalContainerEntityManagerFactoryBean with a DataSource");
      }
      watched.onExposure();
    }
  }

  /** Makes the commit depend on the database's proof that the transaction is whole. */
  public void requireProof() {
    if (!hasMessages && isGlobal()) {
      // A JTA transaction has released its connections when its manager announces the commit.
      TransactionSynchronizationManager.registerSynchronization(new JtaCallback());
    }
    hasMessages = true;
  }

  /** Reserves the commit for the manager, because the transaction is a listener's or a step's. */
  void reserveCommit() {
    ownedByMethod = true;
    requireProof();
  }

  boolean hasMessages() {
    return hasMessages;
  }

  boolean isOwnedByMethod() {
    return ownedByMethod;
  }

  boolean refusesCommit() {
    return ownedByMethod && stage == Stage.RUNNING;
  }

  /** Runs a step once, after JPA's flush and just before the commit. An exception rolls back. */
  public void runBeforeCommit(Runnable step) {
    requireProof();
    if (stage == Stage.PAST_LAST_STEP) {
      step.run();
    } else {
      lastSteps.add(step);
    }
  }

  /** Lets a check fail the commit, even if the commit is in progress. */
  void veto(Runnable check) {
    if (stage != Stage.PAST_LAST_STEP) {
      runBeforeCommit(check);
    } else if (jta != null) {
      jta.rollback(jta.getTransaction(null));
    } else if (connection != null && isOpen()) {
      try (Connection failing = connection) {
        failing.rollback();
      } catch (SQLException e) {
        log.debug("The connection of a vetoed transaction is already broken", e);
      }
    }
  }

  void runLastSteps() {
    for (Runnable step = lastSteps.poll(); step != null; step = lastSteps.poll()) {
      step.run();
    }
    if (resources.values().stream()
        .anyMatch(it -> it instanceof ConnectionHolder holder && holder.isRollbackOnly())) {
      throw new IllegalStateException(
          "the transaction was marked as rollback-only during its commit, and is rolled back");
    }
  }

  /** Called just before the manager commits or rolls back. An exception causes a rollback. */
  void onEnding(boolean commits) {
    stage = Stage.ENDING;
    if (commits
        && proxy == null
        && (unwatchedJpa == null || !unwatchedJpa.runAfterFlush(this::endWithoutProxy))) {
      endWithoutProxy();
    }
  }

  private void endWithoutProxy() {
    try {
      if (hasMessages && watched != null) {
        watched.proof().requireNoEnd();
        runLastSteps();
        watched.proof().verify();
      } else if (hasMessages) {
        runLastSteps();
      }
    } catch (SQLException e) {
      throw TransactionProof.broken(e);
    }
    stage = Stage.PAST_LAST_STEP;
  }

  /**
   * Called by the proxy. A JPA provider runs its post-commit listeners before Spring's callbacks.
   */
  void onConnectionEnd(boolean committed) {
    if (stage == Stage.ENDING) {
      end(committed);
    }
  }

  private void end(boolean committed) {
    stage = committed ? Stage.COMMITTED : Stage.NOT_COMMITTED;
    if (proxy != null) {
      proxy.attach(null);
    }
    outer = completing(_ -> true).orElse(null);
    COMPLETING.set(this);
  }

  /** Orders this callback first, so that no other one finds the transaction open. */
  @Override
  public int getOrder() {
    return Ordered.HIGHEST_PRECEDENCE;
  }

  @Override
  public void afterCommit() {
    afterCompletion(STATUS_COMMITTED);
  }

  @Override
  public void afterCompletion(int status) {
    if (stage.compareTo(Stage.COMMITTED) < 0) {
      end(status == STATUS_COMMITTED);
      if (status != STATUS_COMMITTED && connection != null) {
        discardWrites(connection);
      }
    }
  }

  /** After some failed commits, Spring makes no rollback, and commits by restoring auto-commit. */
  private static void discardWrites(Connection connection) {
    try {
      if (!connection.getAutoCommit()) {
        connection.rollback();
      }
    } catch (SQLException e) {
      log.debug("The connection of a failed transaction is broken", e);
    }
  }

  /** Releases a transaction after its last callback. Spring omits this call after some failures. */
  static void release(TransactionExecution execution) {
    completing(it -> it.execution.equals(execution)).ifPresent(it -> COMPLETING.set(it.outer));
  }

  private final class JtaCallback implements TransactionSynchronization {
    @Override
    public void beforeCommit(boolean readOnly) {
      runLastSteps();
      try {
        for (Object resource : TransactionSynchronizationManager.getResourceMap().values()) {
          if (resource instanceof ConnectionHolder holder
              && holder.getConnectionHandle() != null
              && Dialect.of(holder.getConnection()) == Dialect.POSTGRESQL) {
            TransactionProof.abortionOf(holder.getConnection())
                .ifPresent(e -> {
                  throw TransactionProof.broken(e);
                });
          }
        }
      } catch (SQLException e) {
        throw TransactionProof.broken(e);
      }
    }
  }
}

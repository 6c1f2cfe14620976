package io.escrowmq.spring.internal.transactions;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.Ordered;
import org.springframework.core.PriorityOrdered;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.support.ResourceHolderSupport;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/**
 * The state of the current thread's transaction, as reported by its transaction manager; see {@code
 * WatchedTransactions}. It is suspended and resumed with the transaction. Confined to the
 * transaction's thread.
 */
public final class CurrentTransaction implements PassiveCallback, PriorityOrdered {

  private static final Logger log = LoggerFactory.getLogger(CurrentTransaction.class);

  /** The innermost transaction in its last callbacks, where Spring may have forgotten it. */
  private static final ThreadLocal<@Nullable CurrentTransaction> COMPLETING = new ThreadLocal<>();

  private final TransactionExecution execution;
  private final @Nullable PlatformTransactionManager jta;
  private final boolean plainCommit;
  private final @Nullable WatchedConnection watched;
  private final IdentityHashMap<Object, Boolean> boundBefore;
  private final Set<Object> resources = Collections.newSetFromMap(new IdentityHashMap<>(2));
  private final Map<Object, Object> boundByKey =
      new HashMap<>(TransactionSynchronizationManager.getResourceMap());
  private final Optional<JpaTransaction> jpa;
  private final List<FinalCallback> finalCallbacks = new ArrayList<>();
  private @Nullable CurrentTransaction outer;
  private boolean committing;
  private boolean completed;

  /** Whether the connection may still have the writes of a failed commit or rollback. */
  private boolean inDoubt;

  /** The position of the calling code relative to a transaction. */
  public enum Phase {
    NONE,
    OPEN,
    /** In an after-commit callback, whose exception would look like a failed commit. */
    AFTER_COMMIT,
    /** In an after-completion callback, or in a post-commit listener of a JPA provider. */
    AFTER_COMPLETION,
    /**
     * In a {@code @Transactional} method that an after-completion callback has called. Spring joins
     * the completed transaction, and runs the callbacks of a commit without committing.
     */
    REJOINED
  }

  /**
   * Creates the state of a transaction that has just begun.
   *
   * @param jta the manager, if databases enlist in its transactions automatically
   * @param plainCommit whether only synchronizations can run statements during the commit
   * @param watched the connection, if statements can wait for its commit
   * @param boundBefore the thread's earlier resources, and whether an outer transaction has each
   */
  public CurrentTransaction(
      TransactionExecution execution,
      @Nullable PlatformTransactionManager jta,
      boolean plainCommit,
      @Nullable WatchedConnection watched,
      IdentityHashMap<Object, Boolean> boundBefore) {
    this.execution = execution;
    this.jta = jta;
    this.plainCommit = plainCommit;
    this.watched = watched;
    this.boundBefore = boundBefore;
    resources.addAll(boundByKey.values());
    boundByKey.values().removeIf(boundBefore::containsKey);
    resources.removeIf(resource -> boundBefore.getOrDefault(resource, false));
    this.jpa = jta == null ? JpaTransaction.among(resources) : Optional.empty();
  }

  /**
   * Returns the phase of this thread.
   *
   * @param bound the thread-bound resource of the messaging database
   */
  public static Phase phase(@Nullable Object bound) {
    boolean reported = TransactionSynchronizationManager.isActualTransactionActive();
    if (!reported || !TransactionSynchronizationManager.isSynchronizationActive()) {
      return reported || completing(any -> true).isPresent() ? Phase.AFTER_COMPLETION : Phase.NONE;
    }
    return find()
        .map(CurrentTransaction::ownPhase)
        .or(() -> completing(it -> bound == null || it.hasBound(bound)).map(it -> Phase.REJOINED))
        .orElse(Phase.OPEN);
  }

  private Phase ownPhase() {
    if (completed) {
      return Phase.AFTER_COMMIT;
    }
    return jpa.map(JpaTransaction::isActive).orElse(true) ? Phase.OPEN : Phase.AFTER_COMPLETION;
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

  private boolean hasBound(Object resource) {
    return resources.contains(resource) && !boundBefore.containsKey(resource);
  }

  /** Returns a connection of this thread, even a suspended one, whose transaction has ended. */
  static Optional<ConnectionHolder> reclaim(DataSource source) throws SQLException {
    Object key = TransactionSynchronizationUtils.unwrapResourceIfNecessary(source);
    Optional<CurrentTransaction> ended =
        find()
            .filter(it -> it.boundByKey.containsKey(key) && it.ownPhase() != Phase.OPEN)
            .or(() -> completing(it -> it.boundByKey.containsKey(key)));
    Object resource =
        ended.isPresent()
            ? ended.get().boundByKey.get(key)
            : TransactionSynchronizationManager.getResource(key);
    if (!(resource instanceof ConnectionHolder holder) || holder.getConnectionHandle() == null) {
      return Optional.empty();
    }
    Connection connection = holder.getConnection();
    if (connection.getAutoCommit()) {
      return Optional.of(holder);
    }
    if (ended.isPresent() && (ended.get().inDoubt || connection.isReadOnly())) {
      connection.rollback();
      ended.get().inDoubt = false;
    }
    return ended.map(it -> holder);
  }

  /** Spring would silently roll a {@link Phase#REJOINED} method back for an outdated mark. */
  public static void clearOutdatedRollbackMarks() {
    for (Object resource : TransactionSynchronizationManager.getResourceMap().values()) {
      if (resource instanceof ResourceHolderSupport holder
          && completing(it -> it.hasBound(holder)).isPresent()) {
        holder.resetRollbackOnly();
      }
    }
  }

  /** Returns the current transaction; empty if there is none, or if its manager is not watched. */
  public static Optional<CurrentTransaction> find() {
    return callback(CurrentTransaction.class, any -> true);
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
    return isGlobal() || (resource != null && resources.contains(resource));
  }

  boolean hasPlainCommit() {
    return plainCommit;
  }

  /** Returns whether this is a JTA transaction. */
  public boolean isGlobal() {
    return jta != null;
  }

  /** Returns whether a JPA provider runs the commit, and may call the application during it. */
  public boolean isJpa() {
    return jpa.isPresent();
  }

  /** Schedules a check after JPA's final flush; false if no such check follows. */
  boolean runAfterFlush(Runnable check) {
    return jpa.filter(it -> it.runAfterFlush(check)).isPresent();
  }

  /** Lets a check fail the commit, even if the commit is in progress. */
  static void veto(Runnable check) {
    CurrentTransaction transaction = find().filter(it -> it.committing).orElse(null);
    if (transaction == null) {
      runBeforeCommit(check);
    } else if (transaction.ownPhase() == Phase.OPEN && !transaction.runAfterFlush(check)) {
      transaction.abort();
    }
  }

  /** Fails a commit that no callback precedes. Only JTA still heeds a rollback-only mark. */
  private void abort() {
    if (jta != null) {
      jta.rollback(jta.getTransaction(null));
    }
    for (Object resource : resources) {
      if (resource instanceof ConnectionHolder holder && hasBound(holder)) {
        try (Connection connection = holder.getConnection()) {
          connection.rollback();
        } catch (SQLException e) {
          log.debug("The connection of a vetoed transaction is already broken", e);
        }
      }
    }
  }

  /**
   * Runs an action once, at the last moment at which a failure still causes a rollback of the
   * current transaction, or immediately if the commit is in progress.
   */
  public static void runBeforeCommit(Runnable action) {
    CurrentTransaction transaction = find().orElse(null);
    if (transaction != null && transaction.committing && !transaction.completed) {
      action.run();
      return;
    }
    FinalCallback callback = new FinalCallback(action);
    if (transaction != null) {
      transaction.finalCallbacks.add(callback);
    }
    // A JTA transaction has released its connections when its manager announces the commit.
    if (transaction == null || transaction.isGlobal()) {
      TransactionSynchronizationManager.registerSynchronization(callback);
    }
  }

  private static final class FinalCallback implements TransactionSynchronization {
    private final Runnable action;
    private boolean done;

    private FinalCallback(Runnable action) {
      this.action = action;
    }

    @Override
    public void beforeCommit(boolean readOnly) {
      if (!done) {
        done = true;
        action.run();
      }
    }
  }

  /** Called just before the manager commits. An exception thrown here causes a rollback. */
  public void committing() {
    committing = true;
    jpa.ifPresent(JpaTransaction::watchFlush);
    finalCallbacks.forEach(callback -> callback.beforeCommit(false));
  }

  /**
   * Orders this callback first, so that the transaction is marked as completed before another
   * after-commit callback can send a message.
   */
  @Override
  public int getOrder() {
    return Ordered.HIGHEST_PRECEDENCE;
  }

  @Override
  public void suspend() {
    try {
      if (watched != null) {
        watched.beforeSuspend();
      }
    } catch (SQLException e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
  }

  @Override
  public void beforeCommit(boolean readOnly) {
    inDoubt = true;
  }

  @Override
  public void afterCommit() {
    inDoubt = false;
    afterCompletion(STATUS_COMMITTED);
  }

  @Override
  public void afterCompletion(int status) {
    if (!completed) {
      completed = true;
      inDoubt = (inDoubt || status == STATUS_UNKNOWN) && !discardWrites();
      if (watched != null) {
        watched.afterCompletion();
      }
      outer = completing(any -> true).orElse(null);
      COMPLETING.set(this);
    }
  }

  /** Rolls back before the application's callbacks write, and returns false if that fails. */
  private boolean discardWrites() {
    try {
      for (Object resource : boundByKey.values()) {
        if (resource instanceof ConnectionHolder holder
            && !holder.getConnection().getAutoCommit()) {
          holder.getConnection().rollback();
        }
      }
      return true;
    } catch (SQLException | RuntimeException e) { // includes any exception of a JPA provider
      log.debug("The connection of a failed transaction is broken", e);
      return false;
    }
  }

  /** Releases a transaction after its last callback. Spring omits this call after some failures. */
  public static void release(TransactionExecution execution) {
    completing(it -> it.execution.equals(execution)).ifPresent(it -> COMPLETING.set(it.outer));
  }
}

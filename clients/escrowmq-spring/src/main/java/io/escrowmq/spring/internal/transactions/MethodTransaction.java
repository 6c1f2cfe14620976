package io.escrowmq.spring.internal.transactions;

import io.escrowmq.tables.PooledConnections.Reset;
import io.escrowmq.tables.internal.WorkTransaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Runs a listener, step, undo or confirm method in one transaction with its inbox or step row.
 * {@code HandlerMethodValidator} creates it from the method's own {@code @Transactional}.
 * Thread-safe.
 *
 * @param nested whether Spring calls the method after a savepoint
 */
public record MethodTransaction(
    DatabaseAccess database,
    PlatformTransactionManager manager,
    TransactionDefinition definition,
    boolean nested) {

  /** The work of one transaction, which may throw any exception. */
  @FunctionalInterface
  public interface Work<T> {
    T on(Connection connection) throws Exception;

    /** Throws if the transaction has lost the row of the finished work. */
    default void verify(Connection connection) throws SQLException {}
  }

  /**
   * Runs the work and commits. If the work throws, rolls back and rethrows the exception.
   *
   * @param work must not return null. Its last statement must fail if the database has rolled the
   *     transaction back, because the commit would succeed silently
   */
  public <T> T run(Work<T> work) throws Exception {
    return run(work, true);
  }

  /** Like {@link #run}, within a transaction of the application, which may still commit early. */
  public <T> T join(Work<T> work) throws Exception {
    return run(work, false);
  }

  private <T> T run(Work<T> work, boolean reservesCommit) throws Exception {
    // A manager does not report its transactions if it is no bean, nor its data source under JTA.
    Object transaction = new Object();
    PoolConsumer.beforeBegin(transaction, () -> Optional.of(database.source()));
    try {
      return runAdmitted(work, reservesCommit);
    } finally {
      PoolConsumer.afterCompletion(transaction);
    }
  }

  private <T> T runAdmitted(Work<T> work, boolean reservesCommit) throws Exception {
    TransactionStatus status = manager.getTransaction(definition);
    T result;
    try {
      requireIsolation(status);
      Optional<CurrentTransaction> transaction = CurrentTransaction.find();
      transaction.ifPresent(
          reservesCommit || status.isNewTransaction()
              ? CurrentTransaction::reserveCommit
              : CurrentTransaction::requireProof);
      // The row of a joined transaction says nothing about its earlier statements.
      Optional<TransactionProof> proof =
          transaction
              .filter(_ -> status.isNewTransaction())
              .flatMap(CurrentTransaction::connection)
              .map(WatchedConnection::proof);
      proof.ifPresent(TransactionProof::expectRow);
      result = database.withBoundConnection(connection -> runWatched(work, connection));
      proof.ifPresent(it ->
          it.onRowVerified(connection -> {
            work.verify(connection);
            return true;
          }));
    } catch (Failure e) {
      rollBack(status, e.cause);
      throw e.cause;
    } catch (SQLException | RuntimeException | Error e) {
      rollBack(status, e);
      throw e;
    }
    manager.commit(status);
    return result;
  }

  /**
   * Like {@link #run}, but suspends a transaction that an interceptor has begun. A step's reply is
   * sent after this method returns, so the work must be committed by then.
   */
  public <T> T runAlone(Work<T> work) throws Exception {
    if (database.phase() == CurrentTransaction.Phase.NONE) {
      return run(work);
    }
    DefaultTransactionDefinition own = new DefaultTransactionDefinition(definition);
    own.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
    return new MethodTransaction(database, manager, own, nested).run(work);
  }

  /**
   * Throws if the method has joined a transaction, for example an interceptor's, whose isolation
   * level differs from the declared level. Joining cannot change the level.
   */
  private void requireIsolation(TransactionStatus status) {
    int wanted = definition.getIsolationLevel();
    if (!status.isNewTransaction()
        && wanted != TransactionDefinition.ISOLATION_DEFAULT
        && !Objects.equals(
            wanted, TransactionSynchronizationManager.getCurrentTransactionIsolationLevel())) {
      throw new IllegalStateException(
          definition.getName()
              + " declares an isolation level, but was called within a transaction that has"
              + " another level: do not begin a transaction in an interceptor");
    }
  }

  private <T> T runWatched(Work<T> work, Connection connection) {
    MethodSavepoint savepoint = new MethodSavepoint();
    if (nested) {
      TransactionSynchronizationManager.registerSynchronization(savepoint);
    }
    T result;
    // The work lifts the timeout while the application's method runs.
    try (Reset _ = WorkTransaction.limitWaits(WatchingProxy.targetOf(connection))) {
      Optional<CallGuard> guard = CallGuard.obtain(() -> Optional.of(database.source()));
      if (guard.isPresent()) {
        guard.get().onUse(WatchingProxy.targetOf(connection));
      }
      result = work.on(connection);
    } catch (Exception e) { // any exception of the application
      throw new Failure(e);
    }
    if (savepoint.rolledBack) {
      throw new UnexpectedRollbackException(
          definition.getName() + " returned, but has marked its transaction as rollback-only");
    }
    return result;
  }

  private void rollBack(TransactionStatus status, Throwable cause) {
    try {
      manager.rollback(status);
    } catch (RuntimeException e) {
      e.addSuppressed(cause);
      throw e;
    }
  }

  /**
   * Detects that a {@code NESTED} method was rolled back to its savepoint. Such a rollback undoes
   * the method's effects, but keeps the inbox or step row.
   */
  private static final class MethodSavepoint implements TransactionSynchronization {
    private @Nullable Object first;
    private boolean rolledBack;

    @Override
    public void savepoint(Object savepoint) {
      if (first == null) {
        first = savepoint;
      }
    }

    @Override
    public void savepointRollback(Object savepoint) {
      rolledBack |= savepoint.equals(first);
    }
  }

  /**
   * Carries an exception of the application through {@code DatabaseAccess.withBoundConnection},
   * whose only checked exception is {@code SQLException}.
   */
  private static final class Failure extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final Exception cause;

    private Failure(Exception cause) {
      super(cause);
      this.cause = cause;
    }
  }
}

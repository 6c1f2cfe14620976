package io.escrowmq.spring.internal.transactions;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.core.PriorityOrdered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The state of the current thread's transaction, as reported by its transaction manager; see {@code
 * WatchedTransactions}. It is suspended and resumed with the transaction. Confined to the
 * transaction's thread.
 */
public final class CurrentTransaction implements TransactionSynchronization, PriorityOrdered {

  private final Set<Object> resources;
  private final boolean global;
  private final Optional<JpaTransaction> jpa;
  private final List<FinalCallback> finalCallbacks = new ArrayList<>();
  private Phase phase = Phase.OPEN;

  private enum Phase {
    OPEN,
    /** All before-commit callbacks have run; JPA may still flush rows and call entity listeners. */
    COMMITTING,
    OVER
  }

  /**
   * Creates the state of a transaction that has just begun.
   *
   * @param resources the resources that its manager bound to the thread, compared by identity
   * @param global whether databases enlist in the transaction automatically (JTA)
   */
  public CurrentTransaction(Set<Object> resources, boolean global) {
    this.resources = resources;
    this.global = global;
    this.jpa = global ? Optional.empty() : JpaTransaction.among(resources);
  }

  /**
   * Returns whether this thread has a transaction that can still commit writes. False in a
   * read-only transaction, in after-commit and after-completion callbacks, and in the post-commit
   * listeners of a JPA provider, although Spring still reports an active transaction there.
   */
  public static boolean canCommitWrites() {
    return TransactionSynchronizationManager.isActualTransactionActive()
        && TransactionSynchronizationManager.isSynchronizationActive()
        && !TransactionSynchronizationManager.isCurrentTransactionReadOnly()
        && find().map(CurrentTransaction::isOpen).orElse(true);
  }

  private boolean isOpen() {
    return phase != Phase.OVER && jpa.map(JpaTransaction::isActive).orElse(true);
  }

  /** Returns the current transaction; empty if there is none, or if its manager is not watched. */
  public static Optional<CurrentTransaction> find() {
    if (TransactionSynchronizationManager.isSynchronizationActive()) {
      for (TransactionSynchronization callback :
          TransactionSynchronizationManager.getSynchronizations()) {
        if (callback instanceof CurrentTransaction found) {
          return Optional.of(found);
        }
      }
    }
    return Optional.empty();
  }

  /** Returns whether the transaction commits the given thread-bound resource. */
  boolean commits(@Nullable Object resource) {
    return global || (resource != null && resources.contains(resource));
  }

  /** Returns whether this is a JTA transaction. */
  public boolean isGlobal() {
    return global;
  }

  /** Returns whether a JPA provider runs the commit, and may call the application during it. */
  public boolean isJpa() {
    return jpa.isPresent();
  }

  /** Returns whether the transaction has completed, so that nothing can join it any more. */
  public boolean isCompleted() {
    return phase == Phase.OVER;
  }

  /**
   * Runs an action once, at the last moment at which a failure still causes a rollback of the
   * current transaction, or immediately if the commit is in progress.
   */
  public static void runBeforeCommit(Runnable action) {
    CurrentTransaction transaction = find().orElse(null);
    if (transaction != null && transaction.phase == Phase.COMMITTING) {
      action.run();
      return;
    }
    FinalCallback callback = new FinalCallback(action);
    if (transaction != null) {
      transaction.finalCallbacks.add(callback);
    }
    // A JTA transaction has released its connections when its manager announces the commit.
    if (transaction == null || transaction.global) {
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
    phase = Phase.COMMITTING;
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
  public void afterCommit() {
    phase = Phase.OVER;
  }

  @Override
  public void afterCompletion(int status) {
    phase = Phase.OVER;
  }
}

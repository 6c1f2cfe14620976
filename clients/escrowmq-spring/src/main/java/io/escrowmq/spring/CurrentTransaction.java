package io.escrowmq.spring;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * What the manager of the transaction that this thread is in told about it, see {@link
 * WatchedTransactions}. Suspended and resumed with it. Used by its thread.
 */
final class CurrentTransaction implements TransactionSynchronization {

  private final Set<Object> resources;
  private final boolean global;
  private final List<Runnable> lastCalls = new ArrayList<>();
  private Phase phase = Phase.OPEN;

  private enum Phase {
    OPEN,
    /** All callbacks before the commit are done; JPA may still write rows, and call listeners. */
    COMMITTING,
    OVER
  }

  /**
   * A transaction that has just begun.
   *
   * @param resources what its manager bound to the thread, by identity
   * @param global whether databases join it by themselves (JTA)
   */
  CurrentTransaction(Set<Object> resources, boolean global) {
    this.resources = resources;
    this.global = global;
  }

  /** Empty if there is none, or if its manager is not watched. */
  static Optional<CurrentTransaction> find() {
    return TransactionSynchronizationManager.isSynchronizationActive()
        ? TransactionSynchronizationManager.getSynchronizations().stream()
            .filter(CurrentTransaction.class::isInstance)
            .map(CurrentTransaction.class::cast)
            .findFirst()
        : Optional.empty();
  }

  /** Whether the commit is one of that resource, as it is bound to the thread. */
  boolean commits(@Nullable Object resource) {
    return global || (resource != null && resources.contains(resource));
  }

  /** Whether the commit is under way: what belongs to the transaction has to be in it now. */
  boolean isCommitting() {
    return phase == Phase.COMMITTING;
  }

  /** Whether nothing can belong to the transaction any more. */
  boolean isOver() {
    return phase == Phase.OVER;
  }

  /** Has something done at the last moment at which a failure still rolls back. */
  void beforeEnd(Runnable lastCall) {
    lastCalls.add(lastCall);
  }

  /** The manager commits next. What is thrown here rolls back. */
  void committing() {
    phase = Phase.COMMITTING;
    lastCalls.forEach(Runnable::run);
  }

  /** Before the other callbacks, whose messages come too late for the transaction. */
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

package io.escrowmq.spring.internal.sending;

import io.escrowmq.spring.SendFailedException;
import io.escrowmq.spring.internal.transactions.CurrentTransaction;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Prevents the commit of a transaction in which a send has failed, because an application that
 * catches the exception would commit its changes without their message. A rollback to an earlier
 * Spring savepoint withdraws the veto. Confined to the transaction's thread.
 */
public final class FailedSendVeto implements TransactionSynchronization {

  private final RuntimeException failure;
  private final Set<Object> laterSavepoints = Collections.newSetFromMap(new IdentityHashMap<>());
  private boolean withdrawn;

  private FailedSendVeto(RuntimeException failure) {
    this.failure = failure;
  }

  /** Vetoes the current transaction, if there is one that can still commit writes. */
  public static void register(RuntimeException failure) {
    if (CurrentTransaction.canCommitWrites()) {
      FailedSendVeto veto = new FailedSendVeto(failure);
      TransactionSynchronizationManager.registerSynchronization(veto);
      CurrentTransaction.runBeforeCommit(veto::enforce);
    }
  }

  @Override
  public void savepoint(Object savepoint) {
    laterSavepoints.add(savepoint);
  }

  @Override
  public void savepointRollback(Object savepoint) {
    withdrawn |= !laterSavepoints.contains(savepoint);
  }

  private void enforce() {
    if (!withdrawn) {
      throw new SendFailedException(
          "the transaction must not commit, because one of its sends has failed: "
              + failure.getMessage(),
          failure);
    }
  }
}

package io.escrowmq.spring.internal.transactions;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import org.springframework.transaction.support.TransactionSynchronization;

/** A callback that detects a rollback to a savepoint from before its registration. */
public abstract class SavepointAwareCallback implements TransactionSynchronization {
  private final Set<Object> laterSavepoints = Collections.newSetFromMap(new IdentityHashMap<>(0));

  /** Called when a rollback to a savepoint undoes the work that registered this callback. */
  protected abstract void onUndone();

  @Override
  public final void savepoint(Object savepoint) {
    laterSavepoints.add(savepoint);
  }

  @Override
  public final void savepointRollback(Object savepoint) {
    if (!laterSavepoints.contains(savepoint)) {
      onUndone();
    }
  }
}

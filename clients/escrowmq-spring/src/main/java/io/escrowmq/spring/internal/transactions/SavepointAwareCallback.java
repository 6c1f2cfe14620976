package io.escrowmq.spring.internal.transactions;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import org.springframework.transaction.support.TransactionSynchronization;

/** A callback that detects a rollback to a savepoint from before its registration. */
public class SavepointAwareCallback implements TransactionSynchronization {
  private final Set<Object> laterSavepoints = Collections.newSetFromMap(new IdentityHashMap<>(0));

  private boolean undone;

  /**
   * Returns whether a rollback to a savepoint has undone the work that registered this callback.
   */
  public final boolean isUndone() {
    return undone;
  }

  @Override
  public final void savepoint(Object savepoint) {
    laterSavepoints.add(savepoint);
  }

  @Override
  public final void savepointRollback(Object savepoint) {
    undone |= !laterSavepoints.contains(savepoint);
  }
}

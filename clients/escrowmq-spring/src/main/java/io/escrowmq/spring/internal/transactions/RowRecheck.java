package io.escrowmq.spring.internal.transactions;

import java.sql.SQLException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Verifies the inbox or step row again just before the commit, if code of the application runs
 * after the method. A rollback by that code leaves no error behind, so the commit would succeed
 * without the method's effects. Confined to the transaction's thread.
 */
final class RowRecheck extends SavepointAwareCallback implements PassiveCallback {

  private static final String OWN_PACKAGES = "io.escrowmq.spring.internal.";

  private final DatabaseAccess database;
  private final MethodTransaction.Work<?> work;
  private boolean undone;

  private RowRecheck(DatabaseAccess database, MethodTransaction.Work<?> work) {
    this.database = database;
    this.work = work;
  }

  /**
   * Schedules the check if it is needed.
   *
   * @param joined whether the method has joined a transaction, whose owner continues
   */
  static void schedule(DatabaseAccess database, MethodTransaction.Work<?> work, boolean joined)
      throws SQLException {
    // JTA refuses a connection's own rollback.
    CurrentTransaction transaction =
        CurrentTransaction.find().filter(it -> !it.isGlobal()).orElse(null);
    if (transaction != null
        && (joined || !(transaction.hasPlainCommit() || transaction.isJpa()) || hasCallback())) {
      database.inTransaction(connection -> {
        work.prepareVerify(connection);
        return true;
      });
      RowRecheck check = new RowRecheck(database, work);
      TransactionSynchronizationManager.registerSynchronization(check);
      CurrentTransaction.runBeforeCommit(check::verify);
    }
  }

  private static boolean hasCallback() {
    return CurrentTransaction.callback(
            Object.class, it -> !it.getClass().getName().startsWith(OWN_PACKAGES))
        .isPresent();
  }

  /** The owner of a joined transaction may discard the method's work on purpose. */
  @Override
  protected void onUndone() {
    undone = true;
  }

  private void verify() {
    if (undone) {
      return;
    }
    try {
      database.inTransaction(connection -> {
        work.verify(connection);
        return true;
      });
    } catch (SQLException e) {
      // After a TransactionException, Spring would skip the rollback.
      throw new IllegalStateException("the transaction cannot commit: " + e.getMessage(), e);
    }
  }
}

package io.escrowmq.spring.internal.transactions;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Runs an action when a method that has joined a completed transaction succeeds. Spring reports
 * {@code STATUS_UNKNOWN} for every such method, so only {@code afterCommit} shows a success.
 */
public final class MethodReturnCallback extends SavepointAwareCallback {

  private static final Logger log = LoggerFactory.getLogger(MethodReturnCallback.class);

  private final boolean first = !isRegistered();
  private final Runnable action;
  private boolean registeredInMethod;
  private boolean finished;

  private MethodReturnCallback(Runnable action) {
    this.action = action;
  }

  /** Actions run in the order of their registration. An action's exception fails the method. */
  public static void register(Runnable action) {
    TransactionSynchronizationManager.registerSynchronization(new MethodReturnCallback(action));
  }

  static boolean isRegistered() {
    return CurrentTransaction.callback(MethodReturnCallback.class, any -> true).isPresent();
  }

  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }

  @Override
  protected void onUndone() {
    finished = true;
  }

  @Override
  public void beforeCompletion() {
    registeredInMethod = true;
  }

  @Override
  public void afterCommit() {
    if (!finished) {
      finished = true;
      action.run();
    }
  }

  @Override
  public void afterCompletion(int status) {
    if (!registeredInMethod) {
      afterCommit(); // the method's own after-commit callback has registered the action
    } else if (first && !finished) {
      // Spring throws nothing if it rolls the method back for a rollback-only mark.
      log.warn(
          "A @Transactional method has failed after a send, in a callback of a completed transaction."
              + " Some of its writes and messages may take effect: use REQUIRES_NEW");
    }
  }
}

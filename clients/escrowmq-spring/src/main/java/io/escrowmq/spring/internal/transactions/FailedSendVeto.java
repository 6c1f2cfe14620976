package io.escrowmq.spring.internal.transactions;

import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Prevents the commit of a transaction in which a send has failed, because an application that
 * catches the exception would commit its changes without their message. A rollback to an earlier
 * Spring savepoint withdraws the veto. Confined to the transaction's thread.
 */
public final class FailedSendVeto extends SavepointAwareCallback {

  private final RuntimeException failure;

  private FailedSendVeto(RuntimeException failure) {
    this.failure = failure;
  }

  /**
   * Runs a public call, and vetoes the current read-write transaction if the call throws.
   *
   * @param refusal creates the exception of the commit from a text and a cause
   */
  public static <T> T guard(
      Supplier<T> call, BiFunction<String, Throwable, RuntimeException> refusal) {
    try {
      return call.get();
    } catch (Exception | Error e) { // any exception of a converter or an interceptor
      if (CurrentTransaction.phase(null) == CurrentTransaction.Phase.OPEN
          && !TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
        String text = "the transaction must not commit, because one of its sends has failed: ";
        FailedSendVeto veto = new FailedSendVeto(refusal.apply(text + e.getMessage(), e));
        TransactionSynchronizationManager.registerSynchronization(veto);
        CurrentTransaction.find().ifPresent(it -> it.veto(veto::enforce));
      }
      throw e;
    }
  }

  /** Like {@link #guard}, for a call without a result. */
  public static void run(Runnable call, BiFunction<String, Throwable, RuntimeException> refusal) {
    guard(
        () -> {
          call.run();
          return call;
        },
        refusal);
  }

  /** Fails early, and also under a transaction manager that is not watched. */
  @Override
  public void beforeCommit(boolean readOnly) {
    enforce();
  }

  private void enforce() {
    if (!isUndone()) {
      throw failure;
    }
  }
}

package io.escrowmq.spring.internal.transactions;

import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Calls a listener or saga method that runs without deduplication, which means without a row in
 * {@code escrow_inbox} or {@code escrow_step}. If the method is {@code @Transactional}, Spring
 * begins and ends that transaction; this class makes the call fail if the transaction was rolled
 * back, so that the message is not acknowledged. Thread-safe.
 *
 * @param transactionName the name of the method's own transaction; empty if it has none
 */
public record CommitVerifyingInvoker(Optional<String> transactionName) {

  private static final ThreadLocal<Outcome> CURRENT = new ThreadLocal<>();

  /** Returns the result of the method, and rethrows its exceptions. */
  public @Nullable Object call(Callable<@Nullable Object> method) throws Exception {
    return call(method, () -> {});
  }

  /**
   * Like {@link #call(Callable)}, and runs an action when the method needs to wait no longer for
   * its connection.
   */
  public @Nullable Object call(Callable<@Nullable Object> method, Runnable onStart)
      throws Exception {
    if (transactionName.isEmpty()) {
      onStart.run();
      return method.call();
    }
    Outcome outcome = new Outcome(transactionName.get(), onStart);
    CURRENT.set(outcome);
    try {
      Object result = method.call();
      if (outcome.rolledBack) {
        throw new UnexpectedRollbackException(
            outcome.name + " returned, but its transaction was rolled back");
      }
      return result;
    } finally {
      CURRENT.remove();
    }
  }

  /** Called after any transaction has begun on this thread. */
  static void onBegin(String name, CurrentTransaction transaction) {
    Outcome outcome = CURRENT.get();
    if (outcome != null && outcome.name.equals(name)) {
      TransactionSynchronizationManager.registerSynchronization(outcome);
      transaction.reserveCommit();
      outcome.onStart.run();
    }
  }

  /** The outcome of the method's last transaction; a retry advice may begin several. */
  private static final class Outcome implements TransactionSynchronization {
    private final String name;
    private final Runnable onStart;
    private boolean rolledBack;

    private Outcome(String name, Runnable onStart) {
      this.onStart = onStart;
      this.name = name;
    }

    @Override
    public void afterCompletion(int status) {
      rolledBack = status == STATUS_ROLLED_BACK;
    }
  }
}

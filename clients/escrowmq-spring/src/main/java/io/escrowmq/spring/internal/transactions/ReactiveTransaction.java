package io.escrowmq.spring.internal.transactions;

import org.jspecify.annotations.Nullable;
import org.springframework.transaction.reactive.TransactionContext;

/** The reactive transaction of the code that runs on this thread; see {@code ReactiveSends}. */
public final class ReactiveTransaction {

  private static final ThreadLocal<@Nullable TransactionContext> CURRENT = new ThreadLocal<>();

  private ReactiveTransaction() {}

  public static @Nullable TransactionContext get() {
    return CURRENT.get();
  }

  public static void set(TransactionContext context) {
    CURRENT.set(context);
  }

  public static void clear() {
    CURRENT.remove();
  }

  /**
   * Whether the calling code runs within a reactive transaction. False in after-completion
   * callbacks.
   */
  public static boolean isActive() {
    TransactionContext context = CURRENT.get();
    return context != null
        && context.isActualTransactionActive()
        && context.getSynchronizations() != null;
  }
}

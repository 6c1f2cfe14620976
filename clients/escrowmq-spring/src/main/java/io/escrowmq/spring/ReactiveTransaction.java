package io.escrowmq.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.transaction.reactive.TransactionContext;

/** The reactive transaction of the code that runs on this thread; see {@link ReactiveSends}. */
final class ReactiveTransaction {

  private static final ThreadLocal<@Nullable TransactionContext> CURRENT = new ThreadLocal<>();

  private ReactiveTransaction() {}

  static @Nullable TransactionContext get() {
    return CURRENT.get();
  }

  static void set(TransactionContext context) {
    CURRENT.set(context);
  }

  static void clear() {
    CURRENT.remove();
  }

  /**
   * Whether the calling code runs within a reactive transaction. False in after-completion
   * callbacks.
   */
  static boolean isActive() {
    TransactionContext context = CURRENT.get();
    return context != null
        && context.isActualTransactionActive()
        && context.getSynchronizations() != null;
  }
}

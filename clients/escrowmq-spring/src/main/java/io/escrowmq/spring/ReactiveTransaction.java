package io.escrowmq.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.transaction.reactive.TransactionContext;

/** The reactive transaction that the code on this thread works for, see {@link ReactiveSends}. */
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

  /** False in the callbacks after its end. */
  static boolean isActive() {
    TransactionContext context = CURRENT.get();
    return context != null
        && context.isActualTransactionActive()
        && context.getSynchronizations() != null;
  }
}

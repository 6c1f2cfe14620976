package io.escrowmq.spring;

import io.micrometer.context.ContextRegistry;
import io.micrometer.context.ThreadLocalAccessor;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.reactive.TransactionContext;
import reactor.core.publisher.Hooks;

/**
 * Has messages refused that are sent within a reactive transaction (R2DBC): none can belong to it,
 * and one that went out at once would stay if it rolls back. Such a transaction is known to the
 * reactive pipeline only, not to a thread, so Reactor has to tell the threads.
 */
public final class ReactiveSends {

  private ReactiveSends() {}

  /**
   * For the whole process, from the pipelines on that are subscribed to later. Switches on
   * Reactor's automatic context propagation.
   */
  public static void refuseWithinTransactions() {
    ContextRegistry.getInstance().registerThreadLocalAccessor(new Accessor());
    Hooks.enableAutomaticContextPropagation();
  }

  private static final class Accessor implements ThreadLocalAccessor<TransactionContext> {

    @Override
    public Object key() {
      return TransactionContext.class;
    }

    @Override
    public @Nullable TransactionContext getValue() {
      return ReactiveTransaction.get();
    }

    @Override
    public void setValue(TransactionContext value) {
      ReactiveTransaction.set(value);
    }

    @Override
    public void setValue() {
      ReactiveTransaction.clear();
    }
  }
}

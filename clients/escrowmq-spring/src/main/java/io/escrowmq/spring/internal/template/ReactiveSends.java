package io.escrowmq.spring.internal.template;

import io.escrowmq.spring.internal.transactions.ReactiveTransaction;
import io.micrometer.context.ContextRegistry;
import io.micrometer.context.ThreadLocalAccessor;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.reactive.TransactionContext;
import reactor.core.publisher.Hooks;

/**
 * Rejects messages that are sent within a reactive transaction (R2DBC). A message cannot join such
 * a transaction, and one sent immediately would survive a rollback. The transaction is bound to the
 * reactive pipeline rather than to a thread, so Reactor's context propagation must copy it into a
 * thread-local variable, where a send can see it.
 */
public final class ReactiveSends {

  private ReactiveSends() {}

  /**
   * Enables the check for the whole process, for pipelines that are subscribed to afterwards. Turns
   * on Reactor's automatic context propagation.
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

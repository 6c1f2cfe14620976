package io.escrowmq.spring.setup;

import io.escrowmq.spring.internal.transactions.ReactiveTransaction;
import java.lang.reflect.Method;
import java.util.Optional;
import kotlin.coroutines.AbstractCoroutineContextElement;
import kotlin.coroutines.Continuation;
import kotlin.coroutines.CoroutineContext;
import kotlinx.coroutines.ThreadContextElement;
import kotlinx.coroutines.reactor.ReactorContext;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.StaticMethodMatcherPointcut;
import org.springframework.core.KotlinDetector;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.transaction.reactive.TransactionContext;

/**
 * Rejects messages that Kotlin coroutines send within a reactive transaction. A coroutine resumes
 * on a thread of its dispatcher, which Reactor's context propagation does not reach. Needs {@code
 * kotlinx-coroutines-reactor}.
 */
public final class CoroutineSends {
  private static final CoroutineContext.Key<TransactionElement> KEY =
      new CoroutineContext.Key<>() {};

  private CoroutineSends() {}

  /** Returns a coroutine context in which a send detects a reactive transaction on every thread. */
  public static CoroutineContext context() {
    return new TransactionElement();
  }

  /**
   * Returns the advisor that adds {@link #context} to {@code @Transactional suspend} functions. The
   * starter declares it as a bean.
   */
  public static Advisor advisor() {
    return new DefaultPointcutAdvisor(
        new TransactionalSuspendPointcut(), (MethodInterceptor) CoroutineSends::proceedInContext);
  }

  private static @Nullable Object proceedInContext(MethodInvocation call) throws Throwable {
    @Nullable Object[] arguments = call.getArguments().clone();
    int last = arguments.length - 1;
    if (arguments[last] instanceof Continuation<?> caller
        && call instanceof ProxyMethodInvocation proxied) {
      // Spring starts the function's coroutine with the context of this argument.
      arguments[last] = new ContextContinuation<>(caller);
      proxied.setArguments(arguments);
    }
    return call.proceed();
  }

  private static final class TransactionalSuspendPointcut extends StaticMethodMatcherPointcut {
    private final TransactionAttributeSource attributes =
        new AnnotationTransactionAttributeSource(false);

    @Override
    public boolean matches(Method method, Class<?> type) {
      return KotlinDetector.isSuspendingFunction(method)
          && attributes.hasTransactionAttribute(method, type);
    }
  }

  private record ContextContinuation<T>(Continuation<T> caller) implements Continuation<T> {
    @Override
    public CoroutineContext getContext() {
      return caller.getContext().plus(context());
    }

    @Override
    public void resumeWith(Object result) {
      caller.resumeWith(result);
    }
  }

  /** Binds the coroutine's transaction to each thread on which the coroutine runs. */
  private static final class TransactionElement extends AbstractCoroutineContextElement
      implements ThreadContextElement<Optional<TransactionContext>> {
    TransactionElement() {
      super(KEY);
    }

    @Override
    public Optional<TransactionContext> updateThreadContext(CoroutineContext context) {
      Optional<TransactionContext> before = Optional.ofNullable(ReactiveTransaction.get());
      bind(
          Optional.ofNullable(context.get(ReactorContext.Key))
              .flatMap(reactor -> reactor.getContext().getOrEmpty(TransactionContext.class)));
      return before;
    }

    @Override
    public void restoreThreadContext(
        CoroutineContext context, Optional<TransactionContext> before) {
      bind(before);
    }

    private static void bind(Optional<TransactionContext> transaction) {
      transaction.ifPresentOrElse(ReactiveTransaction::set, ReactiveTransaction::clear);
    }
  }
}

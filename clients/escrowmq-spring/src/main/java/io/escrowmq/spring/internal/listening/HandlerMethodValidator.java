package io.escrowmq.spring.internal.listening;

import io.escrowmq.light.internal.RunningCall;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.database.InboxDatabase;
import io.escrowmq.spring.internal.transactions.CommitVerifyingInvoker;
import io.escrowmq.spring.internal.transactions.MethodTransaction;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.interceptor.AsyncExecutionInterceptor;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.scheduling.annotation.Async;

/**
 * Checks at startup that a listener, step, undo or confirm method can keep its guarantees, and
 * creates the {@link MethodTransaction} in which the method runs. Every check throws a {@link
 * SetupException} that names the method and the remedy.
 *
 * @param bean the bean on which the method is called, which may be a proxy
 * @param method the method of the bean's target class
 */
public record HandlerMethodValidator(ConfigurableBeanFactory beans, Object bean, Method method) {

  /** The annotations that {@code @EnableAsync} supports by default. */
  private static final List<String> ASYNC_ANNOTATIONS =
      List.of(
          Async.class.getName(),
          "jakarta.ejb.Asynchronous",
          "jakarta.enterprise.concurrent.Asynchronous");

  /** The annotations of Spring, Spring Retry and Resilience4j that repeat a failed call. */
  private static final List<String> RETRY_ANNOTATIONS =
      List.of(
          "org.springframework.resilience.annotation.Retryable",
          "org.springframework.retry.annotation.Retryable",
          "io.github.resilience4j.retry.annotation.Retry");

  /**
   * The return types of asynchronous methods. The types of optional libraries are given by name,
   * because their classes may be absent.
   */
  private static final Set<String> ASYNC_RESULTS =
      Set.of(
          Future.class.getName(),
          CompletionStage.class.getName(),
          Callable.class.getName(),
          Flow.Publisher.class.getName(),
          "org.reactivestreams.Publisher",
          "kotlinx.coroutines.Job",
          "kotlinx.coroutines.flow.Flow",
          "org.springframework.web.context.request.async.DeferredResult",
          "org.springframework.web.context.request.async.WebAsyncTask");

  private static final ClassValue<Boolean> IS_ASYNC_RESULT =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          return isAsyncResult(type, ReactiveAdapterRegistry.getSharedInstance());
        }
      };

  private static final Set<String> NO_RESULT = Set.of("void", "java.lang.Void", "kotlin.Unit");

  /**
   * Returns the validator of a method, and rejects a method that returns before its work is done.
   */
  public static HandlerMethodValidator of(
      ConfigurableBeanFactory beans, Object bean, Method method) {
    Class<?> target = AopProxyUtils.ultimateTargetClass(bean);
    HandlerMethodValidator validator =
        new HandlerMethodValidator(beans, bean, AopUtils.getMostSpecificMethod(method, target));
    rejectAsyncResult(validator.method(), target, ReactiveAdapterRegistry.getSharedInstance());
    validator.rejectAsyncCall();
    return validator;
  }

  Class<?> targetClass() {
    return AopProxyUtils.ultimateTargetClass(bean);
  }

  /**
   * Rejects an undo or confirm method that returns a value, because the value would be ignored. A
   * developer who knows Seata's TCC might expect that returning {@code false} requests a retry.
   *
   * @param annotation the method's annotation, such as {@code @Undo}
   */
  public void requireVoid(String annotation) {
    if (!NO_RESULT.contains(method.getReturnType().getName())) {
      throw new SetupException(
          method + " has " + annotation + " and returns a result, which would be ignored",
          "Make the method void, and throw an exception to have it called again.");
    }
  }

  /** Returns the transaction that commits the method's effects with an inbox or step row. */
  public MethodTransaction transactionWithRow(InboxDatabase database) {
    return DeclaredTransaction.of(this)
        .map(declared -> declared.withRowIn(database))
        .orElseGet(() -> {
          rejectRetryInTransaction();
          return database.transaction();
        });
  }

  /**
   * Rejects a retry annotation, because the changes of failed attempts would be committed too. A
   * method with {@code @Transactional} does not need this check, because a failed attempt marks its
   * transaction as rollback-only.
   */
  private void rejectRetryInTransaction() {
    if (hasAnnotation(RETRY_ANNOTATIONS)) {
      throw new SetupException(
          method
              + " is retried by an annotation (@Retryable or @Retry) inside one transaction, so the"
              + " changes of its failed attempts would be committed too",
          "Remove that annotation, and set attempts and backOff on the listener or step.");
    }
  }

  /**
   * Returns the invoker for a method that runs without a deduplication row in {@code escrow_inbox}
   * or {@code escrow_step}.
   */
  public CommitVerifyingInvoker callWithoutRow() {
    return new CommitVerifyingInvoker(
        DeclaredTransaction.of(this).flatMap(DeclaredTransaction::nameWithoutRow));
  }

  /** Returns the timeout of the method's {@code @Transactional}. */
  Optional<Duration> transactionTimeout() {
    return DeclaredTransaction.of(this)
        .map(it -> it.attribute().getTimeout())
        .filter(seconds -> seconds > 0)
        .map(Duration::ofSeconds);
  }

  /** Returns the advice of the given type that the bean's proxies apply to the method. */
  <A> Optional<A> advice(Class<A> type) {
    List<Advisor> advisors = new ArrayList<>();
    for (Object layer = bean;
        layer instanceof Advised proxy;
        layer = AopProxyUtils.getSingletonTarget(layer)) {
      advisors.addAll(Arrays.asList(proxy.getAdvisors()));
    }
    return advisors.stream()
        .filter(advisor -> type.isInstance(advisor.getAdvice()) && appliesToMethod(advisor))
        .map(advisor -> type.cast(advisor.getAdvice()))
        .findFirst();
  }

  private boolean appliesToMethod(Advisor advisor) {
    return !(advisor instanceof PointcutAdvisor selective)
        || (selective.getPointcut().getClassFilter().matches(targetClass())
            && selective.getPointcut().getMethodMatcher().matches(method, targetClass()));
  }

  private void rejectAsyncCall() {
    if (hasAnnotation(ASYNC_ANNOTATIONS) || advice(AsyncExecutionInterceptor.class).isPresent()) {
      throw new SetupException(
          method
              + " is asynchronous (@Async on the method or its class), so its message would be"
              + " acknowledged before its work is done",
          "Remove @Async. To process messages in parallel, set concurrency.");
    }
    if (Arrays.stream(method.getParameterTypes())
        .anyMatch(type -> type.getName().equals("kotlin.coroutines.Continuation"))) {
      throw new SetupException(
          method + " is a suspend function, which is asynchronous and is not awaited",
          "Remove suspend, and wait for the work with runBlocking.");
    }
  }

  /** Whether the method or its class has one of the annotations. */
  private boolean hasAnnotation(List<String> types) {
    return Stream.<AnnotatedElement>of(method, targetClass())
        .map(it -> MergedAnnotations.from(it, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY))
        .anyMatch(annotations -> types.stream().anyMatch(annotations::isPresent));
  }

  /**
   * Rejects an asynchronous result: the message would be acknowledged, and the transaction ended,
   * before the work is done.
   *
   * @param adapters recognizes the types of reactive libraries
   */
  static void rejectAsyncResult(Method method, Class<?> target, ReactiveAdapterRegistry adapters) {
    Class<?> type = ResolvableType.forMethodReturnType(method, target).toClass();
    if (isAsyncResult(type, adapters)) {
      throw new SetupException(
          method
              + " is asynchronous: it returns a "
              + type.getSimpleName()
              + ", whose completion is not awaited",
          "Do the work before the method returns, for example with block() or join().");
    }
  }

  /**
   * Invokes the application's method, and returns its {@linkplain #finished finished} result.
   * Clears the interrupt flag, which the method may have left set, because the commit, the rollback
   * and the reply still have to run on this thread. Throws if the call was aborted, because the
   * method may then have returned before its work was done.
   */
  public static @Nullable Object invoke(Callable<@Nullable Object> method) throws Exception {
    try {
      Object result = finished(method.call());
      RunningCall.current().ifPresent(RunningCall::requireNotAborted);
      return result;
    } finally {
      Thread.interrupted();
    }
  }

  /**
   * Returns the result of a call, and waits for it if it is a future. The check at startup rejects
   * asynchronous return types, but cannot detect a future from a method that is declared to return
   * {@code Object}.
   *
   * @throws ExecutionException if the future fails
   * @throws IllegalStateException if the result is work that has not started, such as a {@code
   *     Mono}
   */
  private static @Nullable Object finished(@Nullable Object result)
      throws ExecutionException, InterruptedException {
    if (result instanceof CompletionStage<?> stage) {
      return stage.toCompletableFuture().get();
    }
    if (result instanceof Future<?> future) {
      return future.get();
    }
    if (result != null && IS_ASYNC_RESULT.get(result.getClass())) {
      throw new IllegalStateException(
          "the method is asynchronous: it returned a "
              + result.getClass().getName()
              + ", whose completion is not awaited. Do the work before the method returns");
    }
    return result;
  }

  private static boolean isAsyncResult(Class<?> type, ReactiveAdapterRegistry adapters) {
    return extendsAsyncResult(type) || adapters.getAdapter(type) != null;
  }

  private static boolean extendsAsyncResult(Class<?> type) {
    return ASYNC_RESULTS.contains(type.getName())
        || Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
            .anyMatch(HandlerMethodValidator::extendsAsyncResult);
  }
}

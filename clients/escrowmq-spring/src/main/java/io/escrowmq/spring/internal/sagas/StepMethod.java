package io.escrowmq.spring.internal.sagas;

import io.escrowmq.saga.Step;
import io.escrowmq.saga.StepCall;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.listening.ArgumentValidator;
import io.escrowmq.spring.internal.listening.HandlerMethodValidator;
import io.escrowmq.spring.internal.transactions.CommitVerifyingInvoker;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.core.GenericTypeResolver;
import org.springframework.util.ReflectionUtils;

/**
 * Calls a method with {@code SagaStep}, {@code Undo} or {@code Confirm}. Thread-safe.
 *
 * @param method the method as it is declared
 * @param callable the corresponding method of the bean, which may be a proxy
 * @param caller verifies the method's own transaction, if the method runs without a step's row
 */
public record StepMethod(
    HandlerMethodValidator validator,
    Method method,
    Method callable,
    CommitVerifyingInvoker caller,
    Optional<ArgumentValidator> argumentValidator) {

  public static StepMethod of(ConfigurableBeanFactory beans, Object bean, Method method) {
    Method callable = AopUtils.selectInvocableMethod(method, bean.getClass());
    ReflectionUtils.makeAccessible(callable);
    return new StepMethod(
        HandlerMethodValidator.of(beans, bean, method),
        method,
        callable,
        new CommitVerifyingInvoker(Optional.empty()),
        ArgumentValidator.of(beans, method));
  }

  /**
   * Returns a copy that calls the method without a surrounding transaction for the step's row in
   * {@code escrow_step}.
   *
   * @param hasRow true if the step has such a row, but sets {@code transactional = false}
   */
  StepMethod withoutRow(boolean hasRow) {
    CommitVerifyingInvoker unfenced = validator.callWithoutRow();
    if (hasRow && unfenced.transactionName().isPresent()) {
      throw new SetupException(
          method
              + " is @Transactional, but its step has transactional = false, so its writes could"
              + " happen twice",
          "Remove transactional = false, or give the method propagation NOT_SUPPORTED.");
    }
    return new StepMethod(validator, method, callable, unfenced, argumentValidator);
  }

  /** Returns the types of the parameters that are read from JSON. */
  List<Type> payloads() {
    return IntStream.range(0, method.getParameterCount())
        .filter(i -> method.getParameterTypes()[i] != StepCall.class)
        .mapToObj(i -> resolved(method.getGenericParameterTypes()[i]))
        .toList();
  }

  Step.Arguments arguments() {
    return switch (payloads().size()) {
      case 0 -> Step.Arguments.NONE;
      case 1 -> Step.Arguments.COMMAND;
      default -> Step.Arguments.COMMAND_AND_ANSWER;
    };
  }

  Type resultType() {
    return method.getReturnType() == void.class
        ? Object.class
        : resolved(method.getGenericReturnType());
  }

  private Type resolved(Type type) {
    return GenericTypeResolver.resolveType(type, AopUtils.getTargetClass(validator.bean()));
  }

  /** Calls the method, and rethrows its exception or error unwrapped. */
  public @Nullable Object call(Object command, @Nullable Object answer, StepCall call)
      throws Exception {
    @Nullable Object[] arguments = new Object[method.getParameterCount()];
    boolean first = true;
    for (int i = 0; i < arguments.length; i++) {
      boolean isCall = method.getParameterTypes()[i] == StepCall.class;
      arguments[i] = isCall ? call : first ? command : answer;
      first &= isCall;
    }
    argumentValidator.ifPresent(it -> it.validate(arguments));
    try {
      return caller.call(
          () -> HandlerMethodValidator.invoke(() -> callable.invoke(validator.bean(), arguments)));
    } catch (InvocationTargetException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof Exception own ? own : e;
    }
  }
}

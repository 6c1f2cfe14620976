package io.escrowmq.spring.internal.listening;

import java.lang.reflect.Method;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;
import org.springframework.util.ReflectionUtils;

/** A listener method whose arguments are validated before the call. Thread-safe. */
final class ValidatingHandlerMethod extends InvocableHandlerMethod {

  /**
   * Resolves the arguments. The method is protected, and the application's own {@code
   * MessageHandlerMethodFactory} offers no other access to its resolvers.
   */
  static final Method RESOLVE_ARGUMENTS =
      Objects.requireNonNull(
          ReflectionUtils.findMethod(
              InvocableHandlerMethod.class,
              "getMethodArgumentValues",
              Message.class,
              Object[].class));

  private final InvocableHandlerMethod method;
  private final ArgumentValidator validator;

  ValidatingHandlerMethod(InvocableHandlerMethod method, ArgumentValidator validator) {
    super(method);
    this.method = method;
    this.validator = validator;
  }

  @Override
  protected @Nullable Object[] getMethodArgumentValues(
      Message<?> message, @Nullable Object... provided) {
    @Nullable Object[] arguments = argumentsOf(method, message, provided);
    validator.validate(arguments);
    return arguments;
  }

  static @Nullable Object[] argumentsOf(
      InvocableHandlerMethod method, Message<?> message, @Nullable Object... provided) {
    ReflectionUtils.makeAccessible(RESOLVE_ARGUMENTS);
    Object arguments = ReflectionUtils.invokeMethod(RESOLVE_ARGUMENTS, method, message, provided);
    return (Object[]) Objects.requireNonNull(arguments);
  }
}

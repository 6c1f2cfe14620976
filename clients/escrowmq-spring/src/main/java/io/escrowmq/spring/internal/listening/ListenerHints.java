package io.escrowmq.spring.internal.listening;

import io.escrowmq.spring.internal.messages.MessageArguments;
import io.escrowmq.spring.internal.messages.PayloadType;
import java.lang.reflect.Method;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.aot.hint.BindingReflectionHintsRegistrar;
import org.springframework.aot.hint.ExecutableMode;
import org.springframework.aot.hint.ReflectionHints;
import org.springframework.beans.factory.aot.BeanRegistrationAotContribution;
import org.springframework.beans.factory.aot.BeanRegistrationAotProcessor;
import org.springframework.beans.factory.support.RegisteredBean;
import org.springframework.core.MethodParameter;

/**
 * Registers the reflection hints that ahead-of-time processing needs for a listener or step: the
 * method is invoked, its payload read and its reply written by reflection.
 */
public final class ListenerHints implements BeanRegistrationAotProcessor {

  private final BindingReflectionHintsRegistrar json = new BindingReflectionHintsRegistrar();

  /** An {@code EscrowHandler} method for a sealed type reads the subclasses of that type. */
  private void registerSubclasses(ReflectionHints hints, Class<?> type) {
    if (type.isSealed()) {
      for (Class<?> subclass : type.getPermittedSubclasses()) {
        json.registerReflectionHints(hints, subclass);
        registerSubclasses(hints, subclass);
      }
    }
  }

  @Override
  public @Nullable BeanRegistrationAotContribution processAheadOfTime(RegisteredBean bean) {
    Set<Method> methods = ListenerScanner.annotatedMethodsOf(bean.getBeanClass());
    return methods.isEmpty()
        ? null
        : (generation, _) -> register(generation.getRuntimeHints().reflection(), methods);
  }

  private void register(ReflectionHints hints, Set<Method> methods) {
    for (Method method : methods) {
      hints.registerMethod(method, ExecutableMode.INVOKE);
      hints.registerMethod(ValidatingHandlerMethod.RESOLVE_ARGUMENTS, ExecutableMode.INVOKE);
      for (int i = 0; i < method.getParameterCount(); i++) {
        MethodParameter parameter = new MethodParameter(method, i);
        if (MessageArguments.isPayload(parameter)) {
          json.registerReflectionHints(hints, parameter.getGenericParameterType());
          registerSubclasses(hints, PayloadType.of(parameter).getParameterType());
        }
      }
      if (method.getReturnType() != void.class) {
        json.registerReflectionHints(hints, method.getGenericReturnType());
      }
    }
  }
}

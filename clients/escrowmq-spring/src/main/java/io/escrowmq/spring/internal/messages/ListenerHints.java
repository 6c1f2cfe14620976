package io.escrowmq.spring.internal.messages;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Arrays;
import org.springframework.aot.hint.BindingReflectionHintsRegistrar;
import org.springframework.aot.hint.ExecutableMode;
import org.springframework.aot.hint.ReflectionHints;
import org.springframework.aot.hint.annotation.ReflectiveProcessor;
import org.springframework.core.MethodParameter;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.Headers;

/**
 * Registers the reflection hints that ahead-of-time processing needs for a listener or step: the
 * method is invoked, its payload read and its reply written by reflection.
 */
public final class ListenerHints implements ReflectiveProcessor {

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
  public void registerReflectionHints(ReflectionHints hints, AnnotatedElement element) {
    if (element instanceof Method method) {
      hints.registerMethod(method, ExecutableMode.INVOKE);
      hints.registerMethod(ValidatingHandlerMethod.RESOLVE_ARGUMENTS, ExecutableMode.INVOKE);
      Arrays.stream(method.getParameters())
          .filter(one ->
              !MessageArguments.isWhole(one.getType())
                  && !one.isAnnotationPresent(Header.class)
                  && !one.isAnnotationPresent(Headers.class))
          .forEach(one -> json.registerReflectionHints(hints, one.getParameterizedType()));
      for (int i = 0; i < method.getParameterCount(); i++) {
        registerSubclasses(
            hints, PayloadType.of(new MethodParameter(method, i)).getParameterType());
      }
      if (method.getReturnType() != void.class) {
        json.registerReflectionHints(hints, method.getGenericReturnType());
      }
    }
  }
}

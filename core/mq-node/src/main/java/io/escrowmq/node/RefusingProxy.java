package io.escrowmq.node;

import io.escrowmq.spi.protocol.BrokerException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements a service interface by refusing its abstract methods. A method that returns a {@link
 * CompletionStage} returns a failed stage, and any other method throws. Default methods keep their
 * implementation. Thread-safe.
 *
 * @param service the interface to implement
 * @param refusal creates the exception for each refused call
 * @param overrides the implementations of the methods that are served, by method name
 */
record RefusingProxy<T>(
    Class<T> service, Supplier<BrokerException> refusal, Map<String, MethodOverride> overrides)
    implements InvocationHandler {

  /** The implementation of all overloads of one method. */
  @FunctionalInterface
  interface MethodOverride {
    @Nullable Object call(Object[] arguments);
  }

  T create() {
    return service.cast(
        Proxy.newProxyInstance(service.getClassLoader(), new Class<?>[] {service}, this));
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // a proxy equals only itself
  public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments)
      throws Throwable {
    Object[] given = arguments == null ? new Object[0] : arguments;
    if (method.getDeclaringClass() == Object.class) {
      return switch (method.getName()) {
        case "equals" -> proxy == given[0];
        case "hashCode" -> System.identityHashCode(proxy);
        default -> "refusing " + service.getSimpleName();
      };
    }
    MethodOverride override = overrides.get(method.getName());
    if (override != null) {
      return override.call(given);
    }
    if (method.isDefault()) {
      return InvocationHandler.invokeDefault(proxy, method, given);
    }
    if (method.getReturnType() == CompletionStage.class) {
      return CompletableFuture.failedStage(refusal.get());
    }
    throw refusal.get();
  }
}

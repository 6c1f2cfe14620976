package io.escrowmq.node.plugin;

import io.escrowmq.spi.protocol.ProtocolProvider;
import io.escrowmq.spi.storage.StorageProvider;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Proxy;
import java.util.Optional;
import java.util.ServiceConfigurationError;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sets the thread's context class loader during each call into a plug-in, because libraries find
 * their services and resources through that loader. Results that are SPI interfaces, such as a
 * store and its tables, are wrapped too. Thread-safe.
 */
final class ContextLoaderProxy implements InvocationHandler {

  private static final ClassValue<Class<?>[]> SPI_INTERFACES =
      new ClassValue<>() {
        @Override
        protected Class<?>[] computeValue(Class<?> type) {
          return withSupertypes(type)
              .filter(
                  it -> it.isInterface() && !it.isSealed() && Modifier.isPublic(it.getModifiers()))
              .filter(it -> PluginClassLoader.isSpi(it.getName()))
              .distinct()
              .toArray(Class<?>[]::new);
        }
      };

  private final Object target;
  private final PluginClassLoader loader;

  private ContextLoaderProxy(Object target, PluginClassLoader loader) {
    this.target = target;
    this.loader = loader;
  }

  /** Returns a proxy with the target's SPI interfaces, or the target itself if it has none. */
  static Object wrap(Object target, PluginClassLoader loader) {
    Class<?>[] interfaces = SPI_INTERFACES.get(target.getClass());
    return interfaces.length == 0
        ? target
        : Proxy.newProxyInstance(
            ContextLoaderProxy.class.getClassLoader(),
            interfaces,
            new ContextLoaderProxy(target, loader));
  }

  @Override
  public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
    if (method.getDeclaringClass() == Object.class && method.getName().equals("equals")) {
      return hasSameTarget(arguments[0]);
    }
    Thread thread = Thread.currentThread();
    ClassLoader previous = thread.getContextClassLoader();
    thread.setContextClassLoader(loader);
    try {
      Object result = method.invoke(target, arguments);
      if (result instanceof Optional<?> optional && holdsInterface(method)) {
        return optional.map(value -> wrap(value, loader));
      }
      return result != null && method.getReturnType().isInterface() ? wrap(result, loader) : result;
    } catch (InvocationTargetException e) {
      throw explained(e.getTargetException());
    } finally {
      thread.setContextClassLoader(previous);
    }
  }

  private boolean hasSameTarget(@Nullable Object other) {
    return other instanceof Proxy
        && Proxy.getInvocationHandler(other) instanceof ContextLoaderProxy handler
        && target.equals(handler.target);
  }

  /** Whether the method declares an {@code Optional} of an interface, which a proxy can replace. */
  private static boolean holdsInterface(Method method) {
    return method.getGenericReturnType() instanceof ParameterizedType optional
        && optional.getActualTypeArguments()[0] instanceof Class<?> type
        && type.isInterface();
  }

  /** A missing library usually shows when a provider opens its store or starts its listener. */
  private Throwable explained(Throwable failure) {
    boolean starting = target instanceof StorageProvider || target instanceof ProtocolProvider;
    return starting
            && (failure instanceof LinkageError || failure instanceof ServiceConfigurationError)
        ? PluginException.brokenCode(loader.folder().toString(), failure)
        : failure;
  }

  private static Stream<Class<?>> withSupertypes(Class<?> type) {
    Stream<Class<?>> parents =
        Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()));
    return Stream.concat(Stream.of(type), parents.flatMap(ContextLoaderProxy::withSupertypes));
  }
}

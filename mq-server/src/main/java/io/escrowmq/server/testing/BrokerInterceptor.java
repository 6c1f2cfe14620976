package io.escrowmq.server.testing;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.ConsumeServices;
import io.escrowmq.spi.protocol.GroupServices;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.TransactionServices;
import io.escrowmq.spi.storage.QueueId;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a broker in a proxy for tests. The proxy logs the clients' operations for the test to read,
 * makes requests fail as the test has planned, and records heartbeats and lock renewals for {@link
 * KeepAliveReplayer}. Thread-safe.
 *
 * @param timeline the log of the clients' operations
 * @param failures the planned failures
 * @param clients the recorded keep-alive requests
 */
record BrokerInterceptor(
    EventTimeline timeline, PlannedFailures failures, KeepAliveReplayer clients) {

  private static final Set<Class<?>> SERVICES =
      Set.of(
          BrokerServices.class,
          SendServices.class,
          TransactionServices.class,
          JointServices.class,
          ConsumeServices.class,
          PopServices.class,
          GroupServices.class);

  BrokerServices around(BrokerServices broker) {
    return (BrokerServices) around(BrokerServices.class, broker);
  }

  private Object around(Class<?> services, Object target) {
    return Proxy.newProxyInstance(
        services.getClassLoader(),
        new Class<?>[] {services},
        (proxy, method, arguments) -> {
          Object[] given = arguments == null ? new Object[0] : arguments;
          return intercept(target, method, given);
        });
  }

  private @Nullable Object intercept(Object target, Method method, Object[] arguments)
      throws Throwable {
    if (method.getReturnType() == CompletionStage.class) {
      return stage(target, method, arguments);
    }
    Object outcome = call(target, method, arguments);
    remember(target, method.getName(), arguments);
    return SERVICES.contains(method.getReturnType()) && outcome != null
        ? around(method.getReturnType(), outcome)
        : outcome;
  }

  private CompletionStage<?> stage(Object target, Method method, Object[] arguments)
      throws Throwable {
    Optional<? extends Throwable> planned = failures.next(method.getName());
    CompletionStage<?> outcome =
        planned.isPresent()
            ? CompletableFuture.failedFuture(planned.get())
            : (CompletionStage<?>) call(target, method, arguments);
    return outcome.whenComplete(
        (result, failure) -> timeline.add(method.getName(), arguments[0], result, failure));
  }

  private static Object call(Object target, Method method, Object[] arguments) throws Throwable {
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause() == null ? e : e.getCause();
    }
  }

  @SuppressWarnings("unchecked") // the signatures of GroupServices and ConsumeServices
  private void remember(Object target, String method, Object[] arguments) {
    if (target instanceof GroupServices groups) {
      switch (method) {
        case "heartbeat" ->
            clients.onHeartbeat(groups, (ClientConnection) arguments[0], (Heartbeat) arguments[1]);
        case "unregister" -> clients.left((ClientConnection) arguments[0], (String) arguments[1]);
        case "connectionClosed" -> clients.closed((ClientConnection) arguments[0]);
        default -> {}
      }
    } else if (target instanceof ConsumeServices consuming) {
      switch (method) {
        case "lock" ->
            clients.locked(
                consuming,
                (String) arguments[0],
                (String) arguments[1],
                (Collection<QueueId>) arguments[2]);
        case "unlock" -> clients.unlocked((String) arguments[0], (String) arguments[1]);
        default -> {}
      }
    }
  }
}

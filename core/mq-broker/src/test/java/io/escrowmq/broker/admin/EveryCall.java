package io.escrowmq.broker.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.Routes;
import io.escrowmq.spi.protocol.TransactionServices.Approval;
import io.escrowmq.spi.protocol.access.CheckedBroker;
import io.escrowmq.spi.protocol.access.PermissionChecker;
import io.escrowmq.spi.protocol.security.BodyAccess;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.storage.TimeSource;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Makes every call that the services of a broker have, as the user of the samples. */
final class EveryCall {

  /** Calls that a protocol makes for itself, and that no request of a client names. */
  private static final Set<String> NOT_FOR_CLIENTS =
      Set.of("as", "quotaLimiter", "bodies", "withEntries", "shardDirectory");

  private final Samples samples;
  private final SortedMap<String, Optional<Object>> answers = new TreeMap<>();
  private int made;

  /**
   * Calls to be made.
   *
   * @param samples what they take and what the broker has
   */
  EveryCall(Samples samples) {
    this.samples = samples;
  }

  void makeAll() throws Exception {
    BrokerServices broker = (BrokerServices) answering(BrokerServices.class);
    Caller caller = Caller.of(samples.user(), InetAddress.getLoopbackAddress(), _ -> {});
    callAll(BrokerServices.class, CheckedBroker.of(broker, caller));
    PermissionChecker permissionChecker =
        new PermissionChecker(broker.authority(), caller, Resource.cluster("c"));
    callAll(
        BrokerAdmin.class,
        new CheckedBrokerAdmin(
            broker, (BrokerAdmin) answering(BrokerAdmin.class), permissionChecker));
    ProtocolContext open =
        new ProtocolContext(broker, (Routes) answering(Routes.class), TimeSource.system(), _ -> {});
    callAll(Routes.class, CheckedBroker.context(open).routes().as(caller));
  }

  /** How many were made. */
  int made() {
    return made;
  }

  /** Those that were not refused. */
  SortedSet<String> answered() {
    return new TreeSet<>(answers.keySet());
  }

  /** What they were answered. */
  SortedMap<String, Optional<Object>> answers() {
    return answers;
  }

  private void callAll(Class<?> type, Object services) throws Exception {
    for (Method method : type.getMethods()) {
      if (Modifier.isStatic(method.getModifiers()) || NOT_FOR_CLIENTS.contains(method.getName())) {
        continue;
      }
      if (isDoor(method)) {
        callAll(method.getReturnType(), method.invoke(services));
        continue;
      }
      made++;
      call(type.getSimpleName() + "." + method.getName(), method, services);
    }
  }

  /** An accessor of another part of the services. */
  private static boolean isDoor(Method method) {
    return method.getParameterCount() == 0
        && method.getReturnType().isInterface()
        && method
            .getReturnType()
            .getPackageName()
            .matches("io\\.escrowmq\\.(spi\\.protocol|broker).*");
  }

  private void call(String name, Method method, Object services) throws Exception {
    Object[] arguments =
        Arrays.stream(method.getGenericParameterTypes()).map(samples::of).toArray();
    try {
      Object answer = method.invoke(services, arguments);
      if (answer instanceof CompletionStage<?> stage) {
        answer = stage.toCompletableFuture().join();
      }
      answers.put(name, Optional.ofNullable(answer));
    } catch (InvocationTargetException | CompletionException e) {
      if (!(e.getCause() instanceof BrokerException refusal)) {
        throw new AssertionError("cannot try " + method, e);
      }
      assertThat(refusal.code()).as(method.toString()).isEqualTo(ErrorCode.NO_PERMISSION);
    }
  }

  /** Services without a mind of their own, behind which there is something of everything. */
  private Object answering(Class<?> type) {
    return Proxy.newProxyInstance(
        type.getClassLoader(),
        new Class<?>[] {type},
        (_, method, arguments) -> {
          for (Object argument : arguments == null ? new Object[0] : arguments) {
            if (argument instanceof Approval approval) {
              approval.ask(samples.text(), "group");
            }
          }
          return answer(method);
        });
  }

  private @Nullable Object answer(Method method) {
    return switch (method.getName()) {
      case "enforced" -> true;
      case "bodies" -> BodyAccess.UNRESTRICTED;
      case "chargedTo", "as" -> answering(BrokerServices.class);
      case "principal" -> Optional.of(samples.user());
      default ->
          isDoor(method)
              ? answering(method.getReturnType())
              : samples.of(method.getGenericReturnType());
    };
  }
}

package io.escrowmq.spring.internal.listening;

import io.escrowmq.receiver.internal.RebuildAction;
import io.escrowmq.receiver.internal.RebuildRows;
import io.escrowmq.spring.OnRebuild;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.database.InboxDatabase;
import io.escrowmq.spring.internal.transactions.MethodTransaction;
import io.escrowmq.spring.internal.transactions.WatchingProxy;
import java.lang.reflect.Method;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.util.ReflectionUtils;

/** The {@link OnRebuild} method of a listener. */
record RebuildMethod(Object bean, Method method, MethodTransaction transaction)
    implements RebuildAction {

  /** Returns null if the listener's bean has no method for a name of the group. */
  static @Nullable RebuildMethod find(Object bean, Predicate<String> isGroup, InboxDatabase once) {
    List<Method> found =
        ListenerScanner.rebuildMethodsOf(AopUtils.getTargetClass(bean)).stream()
            .filter(it ->
                isGroup.test(
                    ListenerScanner.annotationOf(it, OnRebuild.class).orElseThrow().value()))
            .toList();
    if (found.isEmpty()) {
      return null;
    }
    if (found.size() > 1
        || found.getFirst().getParameterCount() > 0
        || once.database().listsTenants()) {
      throw new SetupException(
          "@OnRebuild cannot be used on " + found,
          "Give a group one such method, without parameters. A database with tenants cannot be rebuilt.");
    }
    Method invocable = AopUtils.selectInvocableMethod(found.getFirst(), bean.getClass());
    ReflectionUtils.makeAccessible(invocable);
    return new RebuildMethod(bean, invocable, once.transaction());
  }

  @Override
  public void run(RebuildRows rows) throws Exception {
    transaction.run(connection ->
        rows.clear(
            WatchingProxy.targetOf(connection), () -> ReflectionUtils.invokeMethod(method, bean)));
  }
}

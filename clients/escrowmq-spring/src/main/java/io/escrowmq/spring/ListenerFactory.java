package io.escrowmq.spring;

import java.lang.reflect.Method;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;

/**
 * Creates a container for each listener method.
 * @param beans the application's beans
 * @param template converts payloads and sends replies
 */
record ListenerFactory(
    ConfigurableBeanFactory beans,
    SharedClient client,
    MessageHandlerMethodFactory methods,
    ObjectProvider<OnceInDatabase> database,
    MessageObservations observations,
    Supplier<EscrowTemplate> template) {

  /**
   * A bean method with {@link EscrowListener} or {@link EscrowDeadLetters}.
   */
  record Found(
      Object bean,
      Method method,
      Optional<EscrowListener> listener,
      Optional<EscrowDeadLetters> letters) {

    /**
     * Returns whether the method's effects in the database must happen exactly once.
     */
    boolean once() {
      return listener
          .map(it -> it.once() && !it.broadcast())
          .or(() -> letters.map(EscrowDeadLetters::once))
          .orElse(true);
    }
  }

  ListenerContainer container(Found one, ListenerDefaults defaults) {
    refuseLaterWork(one.method());
    SubscriptionReader reader = new SubscriptionReader(this::resolved, defaults);
    Subscription subscription =
        one.listener()
            .map(listener -> reader.of(listener, one.method()))
            .or(() -> one.letters().map(reader::of))
            .orElseThrow();
    ListenerMethod method =
        new ListenerMethod(
            methods.createInvocableHandlerMethod(one.bean(), one.method()),
            subscription.manner().batch() > 1
                ? Optional.of(PayloadList.of(one.method(), template))
                : Optional.empty());
    ListenerBeans around = new ListenerBeans(beans);
    return new ListenerContainer(
        client,
        new Deliveries(
            subscription,
            method,
            one.once() ? Optional.ofNullable(database.getIfAvailable()) : Optional.empty(),
            new Deliveries.Surroundings(
                observations,
                template,
                around.interceptors(),
                around.errorHandler(
                    resolved(one.listener().map(EscrowListener::errorHandler).orElse("")),
                    one.method()))));
  }

  /**
   * Rejects an asynchronous result: the message would be acknowledged, and the transaction ended, before the work is done.
   */
  static void refuseLaterWork(Method method) {
    Class<?> type = method.getReturnType();
    if (Future.class.isAssignableFrom(type)
        || ReactiveAdapterRegistry.getSharedInstance().getAdapter(type) != null) {
      throw new SetupException(
          method + " returns a " + type.getSimpleName() + ", and nobody waits for its work",
          "Do the work before the method returns, for example with block() or join().");
    }
  }

  private String resolved(String text) {
    try {
      String value = beans.resolveEmbeddedValue(text);
      return value == null ? "" : value.strip();
    } catch (IllegalArgumentException e) {
      throw new SetupException(
          "A listener's annotation names a setting that is missing: " + e.getMessage(),
          "Set it, or write a default into the annotation: ${name:default}.");
    }
  }
}

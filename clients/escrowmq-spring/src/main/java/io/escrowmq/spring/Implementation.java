package io.escrowmq.spring;

import io.escrowmq.light.Subscription;
import io.escrowmq.saga.EscrowSagas;
import io.escrowmq.spring.internal.client.SharedClient;
import io.micrometer.observation.ObservationRegistry;
import java.util.List;
import java.util.ServiceLoader;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;

/**
 * The services that the entry points of this package delegate to. Their packages depend on this
 * one, so they are found by {@link ServiceLoader}. Not part of the API.
 */
public interface Implementation {
  static Implementation load() {
    return ServiceLoader.load(Implementation.class, Implementation.class.getClassLoader())
        .findFirst()
        .orElseThrow(() ->
            new SetupException(
                "The class path lacks META-INF/services of escrowmq-spring",
                "Keep that folder when you repackage the library."));
  }

  Listeners listeners(
      Supplier<MessageHandlerMethodFactory> methods,
      ObjectProvider<OnceInDatabase> database,
      Supplier<ObservationRegistry> registry,
      Supplier<EscrowTemplate> template);

  Steps steps(ConfigurableListableBeanFactory beans);

  /** The listeners behind {@link EscrowListeners}, which documents the methods. Thread-safe. */
  interface Listeners {
    void add(Object bean, String name);

    void start(
        @Nullable ConfigurableBeanFactory beans,
        Function<BeanFactory, SharedClient> client,
        ListenerDefaults defaults);

    void stop();

    boolean isRunning();

    List<ListenerState> states();

    void pause(String group);

    void resume(String group);

    List<String> problems();

    boolean usesInbox();
  }

  /** The {@link SagaStep} methods behind {@link SagaServices}. */
  interface Steps {
    boolean isEmpty();

    /** Validates and serves the steps, and reports the name and subscription of each. */
    void serve(
        EscrowSagas sagas,
        @Nullable OnceInDatabase database,
        BiConsumer<String, Subscription> onServed);
  }
}

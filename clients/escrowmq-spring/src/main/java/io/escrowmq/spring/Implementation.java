package io.escrowmq.spring;

import io.escrowmq.light.Received;
import io.escrowmq.light.Subscription;
import io.escrowmq.outbox.OutboxRelay;
import io.escrowmq.saga.EscrowSagas;
import io.escrowmq.spring.internal.checkpoints.CheckpointSupervisor;
import io.escrowmq.spring.internal.client.SharedClient;
import io.escrowmq.spring.internal.messages.MessageDraft;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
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

  Sender sender(SharedClient client, OutboxSettings settings, Optional<BusinessDatabase> database);

  Listeners listeners(
      Supplier<MessageHandlerMethodFactory> methods,
      ObjectProvider<OnceInDatabase> database,
      Supplier<ObservationRegistry> registry,
      Supplier<EscrowTemplate> template);

  Steps steps(ConfigurableListableBeanFactory beans);

  /** The sends of an {@link Outbox}. A receipt is meaningful only if it is asked for. */
  interface Sender {
    SendReceipt send(MessageDraft message, boolean forReceipt);

    CompletableFuture<SendReceipt> sendAsync(MessageDraft message, boolean forReceipt);

    Received request(MessageDraft request, Duration timeout);

    /** Sends a message for whose effect the caller then waits. */
    SendReceipt sendAwaited(MessageDraft message);

    /** Returns empty if the application has no database. */
    Optional<Tables> tables();
  }

  /** The work on the messaging tables behind {@link Outbox}, which documents the methods. */
  interface Tables {
    void resume();

    void deferRelays();

    void connect();

    List<OutboxRelay> relays();

    long flush(Duration timeout);

    Optional<String> missingTable();

    boolean failsAllSends();

    boolean hasSent();

    Optional<String> refusal(boolean hasSenders);

    void close();
  }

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
  }

  /** The {@link SagaStep} methods behind {@link SagaServices}. */
  interface Steps {
    boolean isEmpty();

    /**
     * Validates and serves the steps, and reports the name and subscription of each.
     *
     * @return the supervisors by step, if the database has checkpoints; they subscribe later, and
     *     again after a restore
     */
    Map<String, CheckpointSupervisor> serve(
        SharedClient client,
        EscrowSagas sagas,
        @Nullable OnceInDatabase database,
        BiConsumer<String, Subscription> onServed);
  }
}

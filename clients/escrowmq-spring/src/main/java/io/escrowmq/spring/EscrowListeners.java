package io.escrowmq.spring;

import io.escrowmq.light.internal.DaemonThreads;
import io.escrowmq.spring.internal.client.SharedClient;
import io.escrowmq.spring.internal.listening.ListenerContainer;
import io.escrowmq.spring.internal.listening.ListenerFactory;
import io.escrowmq.spring.internal.listening.ListenerScanner;
import io.escrowmq.spring.internal.messages.MessageObservations;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryAware;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;

/**
 * Finds the {@link EscrowListener} methods of all beans, and delivers messages to them while the
 * application runs. As a lifecycle bean, it starts last and stops first.
 */
public final class EscrowListeners implements BeanPostProcessor, BeanFactoryAware, SmartLifecycle {

  private static final Logger log = LoggerFactory.getLogger(EscrowListeners.class);

  private static final Duration START_TIMEOUT = Duration.ofSeconds(5);

  private final ObjectProvider<ServerAddress> address;
  private final Supplier<MessageHandlerMethodFactory> methods;
  private final ObjectProvider<OnceInDatabase> database;
  private final Supplier<ObservationRegistry> registry;
  private final Supplier<EscrowTemplate> template;
  private final ListenerScanner scanner = new ListenerScanner();

  /** The containers by group. */
  private final Map<String, ListenerContainer> running = new LinkedHashMap<>();

  private ListenerDefaults defaults = ListenerDefaults.NONE;
  private @Nullable ConfigurableBeanFactory beans;

  /**
   * The client that this registry created and must close. Set only if the application's outbox has
   * no client for these servers.
   */
  private @Nullable SharedClient ownClient;

  /** Creates the registry. No dependency is resolved before the first listener starts. */
  public EscrowListeners(
      ObjectProvider<ServerAddress> address,
      Supplier<MessageHandlerMethodFactory> methods,
      ObjectProvider<OnceInDatabase> database) {
    this(address, methods, database, () -> ObservationRegistry.NOOP, EscrowListeners::noTemplate);
  }

  /**
   * Creates the registry for listeners that appear in metrics and traces, and that can reply.
   *
   * @param registry records each delivery
   * @param template sends the return values of methods to their requesters
   */
  public EscrowListeners(
      ObjectProvider<ServerAddress> address,
      Supplier<MessageHandlerMethodFactory> methods,
      ObjectProvider<OnceInDatabase> database,
      Supplier<ObservationRegistry> registry,
      Supplier<EscrowTemplate> template) {
    this.address = address;
    this.methods = methods;
    this.database = database;
    this.registry = registry;
    this.template = template;
  }

  /** Sets the defaults for all listeners. Call before the listeners start. */
  public synchronized void setDefaults(ListenerDefaults defaults) {
    this.defaults = defaults;
  }

  private static EscrowTemplate noTemplate() {
    throw new SendFailedException(
        "these listeners were created without an EscrowTemplate", new IllegalStateException());
  }

  @Override
  public void setBeanFactory(BeanFactory factory) {
    beans = (ConfigurableBeanFactory) factory;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    scanner.add(bean, name);
    return bean;
  }

  @Override
  public synchronized void start() {
    if (beans instanceof ConfigurableListableBeanFactory factory) {
      scanner.addRemainingBeans(factory);
    }
    // Validates all listeners before any of them waits for a server.
    running.putAll(containers());
    databaseProblem().ifPresent(log::error);
    try {
      running.values().forEach(ListenerContainer::start);
      // Stop waiting at the first listener that reaches no server, because the others would time
      // out too. The application starts anyway.
      for (ListenerContainer container : running.values()) {
        if (!container.awaitStart(START_TIMEOUT)) {
          break;
        }
      }
    } catch (RuntimeException e) {
      stop();
      throw e;
    }
  }

  /**
   * Returns the client for the listeners. They share the client of the application's {@link
   * Outbox}, with its connections and threads, if that client uses the same servers.
   */
  private SharedClient client(BeanFactory factory) {
    ServerAddress servers = address.getObject();
    Outbox outbox = factory.getBeanProvider(Outbox.class).getIfUnique();
    SharedClient shared = outbox == null ? null : outbox.client();
    if (shared != null && shared.address().equals(servers)) {
      return shared;
    }
    ownClient = new SharedClient(servers, SharedClient.UNNAMED);
    return ownClient;
  }

  private Map<String, ListenerContainer> containers() {
    Map<String, ListenerContainer> all = new LinkedHashMap<>();
    if (scanner.listeners().isEmpty()) {
      return all;
    }
    ConfigurableBeanFactory application =
        Objects.requireNonNull(beans, "the bean factory is not set");
    ListenerFactory factory =
        new ListenerFactory(
            application,
            client(application),
            methods.get(),
            database,
            new MessageObservations(registry.get()),
            template);
    for (ListenerFactory.AnnotatedMethod one : scanner.listeners()) {
      ListenerContainer container = factory.container(one, defaults);
      String group = container.listenerConfig().group();
      ListenerContainer other = all.putIfAbsent(group, container);
      if (other != null) {
        throw new SetupException(
            "Two listeners have the group "
                + group
                + ", so each would receive part of the other's messages: "
                + other
                + " and "
                + one.method(),
            "Give each listener its own group. To receive several payload types in one group, use @EscrowHandler methods.");
      }
    }
    return all;
  }

  /**
   * Stops all listeners, and waits for their messages in progress. The lock is not held during the
   * wait, because a listener that is finishing its last message may call {@link #pause}.
   */
  @Override
  public void stop() {
    List<CompletableFuture<?>> ends = new ArrayList<>();
    synchronized (this) {
      running.values().forEach(container -> ends.add(container.stop()));
    }
    ends.forEach(CompletableFuture::join);
    synchronized (this) {
      running.clear();
      if (ownClient != null) {
        ownClient.close();
        ownClient = null;
      }
    }
  }

  /** Stops on another thread, so that listeners and saga steps finish their work concurrently. */
  @Override
  public void stop(Runnable stopped) {
    DaemonThreads.start(
        "stop",
        () -> {
          try {
            stop();
          } finally {
            stopped.run();
          }
        });
  }

  /** Returns the current state of all listeners. */
  public synchronized List<ListenerState> states() {
    return running.values().stream().map(ListenerContainer::state).toList();
  }

  /**
   * Stops a listener from receiving further messages in this process. Messages in progress are
   * finished, and other instances of the application continue. Returns immediately, so a listener
   * can call this method.
   *
   * @throws IllegalArgumentException if no listener has the group
   */
  public void pause(String group) {
    listener(group).pause();
  }

  /**
   * Resumes a paused listener, or starts one that does not start automatically.
   *
   * @throws IllegalArgumentException if no listener has the group
   */
  public void resume(String group) {
    listener(group).resume();
  }

  private synchronized ListenerContainer listener(String group) {
    ListenerContainer container = running.get(group);
    if (container == null) {
      throw new IllegalArgumentException(
          "no listener has the group " + group + "; the existing groups are " + running.keySet());
    }
    return container;
  }

  /**
   * Returns the reasons why listeners receive nothing or fail, one line each; empty if all are
   * healthy.
   */
  public List<String> problems() {
    return Stream.of(databaseProblem().stream(), scanner.problems().stream(), receiving())
        .flatMap(lines -> lines)
        .toList();
  }

  /**
   * @deprecated Use {@link #problems()}.
   */
  @Deprecated
  public List<String> troubles() {
    return problems();
  }

  /** Whether a listener records its messages in the inbox. */
  public boolean usesInbox() {
    return scanner.listeners().stream().anyMatch(ListenerFactory.AnnotatedMethod::once)
        && database.getIfAvailable() != null;
  }

  private Optional<String> databaseProblem() {
    return usesInbox()
        ? Optional.ofNullable(database.getIfAvailable())
            .flatMap(once -> once.transactions().trouble())
        : Optional.empty();
  }

  private synchronized Stream<String> receiving() {
    return running.values().stream()
        .flatMap(one -> one.trouble().map(reason -> one + ": " + reason).stream())
        .toList()
        .stream();
  }

  @Override
  public synchronized boolean isRunning() {
    return !running.isEmpty();
  }
}

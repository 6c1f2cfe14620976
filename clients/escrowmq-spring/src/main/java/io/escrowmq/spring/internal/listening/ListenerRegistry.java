package io.escrowmq.spring.internal.listening;

import io.escrowmq.inbox.checkpoint.ProcessedRows;
import io.escrowmq.light.internal.DaemonThreads;
import io.escrowmq.receiver.internal.CheckpointSupervisor;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowListeners;
import io.escrowmq.spring.ListenerState;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.ServerAddress;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.client.CallDurations;
import io.escrowmq.spring.internal.client.SharedClient;
import io.escrowmq.spring.internal.database.InboxDatabase;
import io.escrowmq.spring.internal.listening.ListenerScanner.AnnotatedMethod;
import io.escrowmq.spring.internal.messages.MessageObservations;
import io.escrowmq.spring.internal.messages.PayloadConverter;
import io.escrowmq.spring.internal.template.DefaultOutbox;
import io.escrowmq.spring.internal.transactions.CommitVerifyingInvoker;
import io.escrowmq.spring.internal.transactions.MethodTransaction;
import io.micrometer.observation.ObservationRegistry;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/** Creates and runs a container for each of an application's listeners. Thread-safe. */
public final class ListenerRegistry implements EscrowListeners, BeanPostProcessor {

  private static final Logger log = LoggerFactory.getLogger(EscrowListeners.class);

  private static final Duration START_TIMEOUT = Duration.ofSeconds(5);

  private final ConfigurableListableBeanFactory beans;
  private final Supplier<MessageHandlerMethodFactory> methods;
  private final Supplier<PayloadConverter> converter;
  private final SingletonSupplier<Optional<InboxDatabase>> database;
  private final SingletonSupplier<InboxTransactions> inbox;
  private final ListenerScanner scanner = new ListenerScanner();

  /** The containers by group. */
  private final Map<String, ListenerContainer> running = new LinkedHashMap<>();

  /** Set only if the application's outbox has no client for the listeners' servers. */
  private @Nullable SharedClient ownClient;

  /**
   * Creates the registry. No bean is resolved before the first listener starts.
   *
   * @param methods reads the payloads of single messages
   * @param converter reads the payloads of batches and handlers, and writes replies
   */
  public ListenerRegistry(
      ConfigurableListableBeanFactory beans,
      Supplier<MessageHandlerMethodFactory> methods,
      Supplier<PayloadConverter> converter) {
    this.beans = beans;
    this.methods = methods;
    this.converter = SingletonSupplier.of(converter)::obtain;
    this.database = SingletonSupplier.of(() -> Optional.ofNullable(InboxDatabase.find(beans)));
    this.inbox = SingletonSupplier.of(() -> new InboxTransactions(database.obtain().orElseThrow()));
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    scanner.add(bean, name);
    return bean;
  }

  @Override
  public synchronized void start() {
    try {
      startContainers();
    } catch (RuntimeException e) {
      stop();
      throw e;
    }
  }

  private void startContainers() {
    scanner.addRemainingBeans(beans);
    // Validates all listeners before any of them waits for a server.
    running.putAll(containers());
    databaseProblem()
        .ifPresentOrElse(log::error, () -> running.values().forEach(ListenerContainer::checkGroup));

    running.values().stream()
        .filter(it -> it.listenerConfig().isRenamed())
        .forEach(it -> log.info("Brokers know the listener {} by its group's first name", it));
    running.values().forEach(ListenerContainer::start);
    // Stop waiting at the first listener that reaches no server, because the others would time
    // out too. The application starts anyway.
    for (ListenerContainer container : running.values()) {
      if (!container.awaitStart(START_TIMEOUT)) {
        break;
      }
    }
  }

  /** Shares the connections and threads of the outbox, if it uses the same servers. */
  private SharedClient client() {
    ServerAddress servers = beans.getBean(ServerAddress.class);
    if (beans.getBeanProvider(Outbox.class).getIfUnique() instanceof DefaultOutbox outbox
        && outbox.client().address().equals(servers)) {
      return outbox.client();
    }
    ownClient = new SharedClient(servers, SharedClient.UNNAMED);
    return ownClient;
  }

  /** Returns null if the listener runs without an inbox. */
  private @Nullable InboxDatabase databaseOf(AnnotatedMethod one) {
    return one.once() ? database.obtain().orElse(null) : null;
  }

  private Map<String, ListenerContainer> containers() {
    Map<String, ListenerContainer> all = new LinkedHashMap<>();
    if (scanner.listeners().isEmpty()) {
      return all;
    }

    SharedClient shared = client();
    MessageHandlerMethodFactory factory = methods.get();
    MethodFactoryCheck.requireVerifying(factory);
    ListenerMethodBinder binder = new ListenerMethodBinder(beans, factory, converter);
    List<AnnotatedMethod> listeners = scanner.listeners();
    List<ListenerConfig> configs = configsOf(listeners);
    GroupRenameDetector.Application identity =
        new GroupRenameDetector.Application(
            shared.group(),
            resolved("${spring.application.name:}"),
            resolved("${HOSTNAME:}"),
            configs);
    for (int i = 0; i < listeners.size(); i++) {
      AnnotatedMethod one = listeners.get(i);
      ListenerConfig config = configs.get(i);
      if (one.once() && databaseOf(one) == null) {
        InboxDatabase.requireNoReactiveManager(beans, one.method(), "once = false");
      }
      String handledGroup = handledGroupOf(one, config, listeners, configs);
      ListenerContainer container =
          new ListenerContainer(
              shared,
              invokerOf(binder, one, config, handledGroup),
              databaseOf(one) != null,
              checkpointsOf(shared, one, config, handledGroup != null),
              renameGuardOf(identity, one, config),
              CallDurations.shutdownWait(beans));
      requireOwnNames(container, one.method(), all.values());
      all.put(config.group(), container);
    }
    return all;
  }

  private List<ListenerConfig> configsOf(List<AnnotatedMethod> listeners) {
    ListenerDefaults defaults =
        beans.getBeanProvider(ListenerDefaults.class).getIfAvailable(() -> ListenerDefaults.NONE);
    ListenerConfigReader reader = new ListenerConfigReader(this::resolved, defaults);
    List<List<String>> names =
        listeners.stream()
            .flatMap(one -> one.listener().map(it -> reader.names(it, one.method())).stream())
            .toList();
    return listeners.stream()
        .map(one ->
            one.listener()
                .map(listener -> reader.of(listener, one.method()))
                .orElseGet(() -> reader.of(one.deadLetters().orElseThrow(), names)))
        .toList();
  }

  private static void requireOwnNames(
      ListenerContainer added, Method method, Collection<ListenerContainer> others) {
    for (ListenerContainer other : others) {
      for (String group : added.listenerConfig().names()) {
        if (other.listenerConfig().names().contains(group)) {
          throw new SetupException(
              "Two listeners have the group "
                  + group
                  + ", so each would receive part of the other's messages: "
                  + other
                  + " and "
                  + method,
              "Give each listener its own group, also in formerGroups. To receive several payload types in one group, use @EscrowHandler methods.");
        }
      }
    }
  }

  /**
   * The topic of a dead-letter listener changes with its group, so it cannot read a letter again.
   */
  private @Nullable GroupRenameGuard renameGuardOf(
      GroupRenameDetector.Application application, AnnotatedMethod one, ListenerConfig config) {
    InboxDatabase once = one.listener().isPresent() ? databaseOf(one) : null;
    if (once == null) {
      return null;
    }
    Class<?> beanClass = ClassUtils.getUserClass(AopUtils.getTargetClass(one.bean()));
    List<String> replaced =
        Stream.of(one.listener().orElseThrow().replacedGroups()).map(this::resolved).toList();
    return new GroupRenameGuard(
        once.transaction().database(),
        new GroupRenameDetector(application, config, replaced, beanClass, one.method()));
  }

  private boolean hasCheckpoints(AnnotatedMethod one, ListenerConfig config) {
    InboxDatabase once = databaseOf(one);
    // A checkpoint would create a group that keeps its messages.
    return once != null
        && once.hasCheckpoints()
        && !config.deliveryMode().broadcast()
        && !config.temporary();
  }

  private @Nullable RebuildMethod rebuildOf(AnnotatedMethod one, ListenerConfig config) {
    return RebuildMethod.find(
        one.bean(), it -> config.names().contains(resolved(it)), database.obtain().orElseThrow());
  }

  /**
   * Returns the group in whose inbox a dead-letter method records its letters, or null. That needs
   * checkpoints, because Apache RocketMQ has no resend that overrides the record. A method that can
   * be rebuilt must be able to handle its letters again.
   */
  private @Nullable String handledGroupOf(
      AnnotatedMethod one,
      ListenerConfig config,
      List<AnnotatedMethod> all,
      List<ListenerConfig> configs) {
    if (one.deadLetters().isEmpty()
        || !hasCheckpoints(one, config)
        || rebuildOf(one, config) != null) {
      return null;
    }
    return IntStream.range(0, all.size())
        .filter(it -> hasCheckpoints(all.get(it), configs.get(it)))
        .mapToObj(it -> configs.get(it).group())
        .filter(it -> config.topics().contains(ListenerConfigReader.DEAD_LETTERS + it))
        .findFirst()
        .orElse(null);
  }

  private @Nullable CheckpointSupervisor checkpointsOf(
      SharedClient client, AnnotatedMethod one, ListenerConfig config, boolean sharesInbox) {
    return hasCheckpoints(one, config)
        ? new CheckpointSupervisor(
            client.checkpointed(config.group(), config.topics()).withSharedInbox(sharesInbox),
            database.obtain().orElseThrow().checkpointTables(ProcessedRows.INBOX),
            rebuildOf(one, config))
        : null;
  }

  private ListenerInvoker invokerOf(
      ListenerMethodBinder binder,
      AnnotatedMethod one,
      ListenerConfig config,
      @Nullable String handledGroup) {
    boolean batch = config.deliveryMode().batch() > 1;
    ListenerMethod method =
        one.handlers().isEmpty()
            ? binder.bind(one.bean(), one.method(), batch)
            : binder.bindHandlers(one.bean(), one.handlers(), batch);
    ListenerBeanResolver beanResolver = new ListenerBeanResolver(beans);
    String errorHandler = one.listener().map(EscrowListener::errorHandler).orElse("");
    ListenerInvoker.Collaborators collaborators =
        new ListenerInvoker.Collaborators(
            new MessageObservations(
                beans
                    .getBeanProvider(ObservationRegistry.class)
                    .getIfAvailable(() -> ObservationRegistry.NOOP)),
            converter,
            beanResolver.interceptors(),
            beanResolver.errorHandler(resolved(errorHandler), one.method()));
    return new ListenerInvoker(
        config, method, callOf(one, method, config, handledGroup), collaborators);
  }

  /** Returns the call that uses the transaction of the method for the message's type. */
  private ListenerInvoker.TransactionalCall callOf(
      AnnotatedMethod one,
      ListenerMethod method,
      ListenerConfig config,
      @Nullable String handledGroup) {
    List<Method> declared = one.handlers().isEmpty() ? List.of(one.method()) : one.handlers();
    List<HandlerMethodValidator> validators =
        declared.stream().map(it -> HandlerMethodValidator.of(beans, one.bean(), it)).toList();
    InboxDatabase once = databaseOf(one);
    List<MethodTransaction> withRow =
        once == null
            ? List.of()
            : validators.stream().map(it -> it.transactionWithRow(once)).toList();
    if (config.deliveryMode().shareTransaction()) {
      TransactionSharing.validate(method, withRow, new ListenerBeanResolver(beans).interceptors());
    }
    List<Runnable> timeoutStarters =
        validators.stream()
            .map(it -> config.limits().timeoutStarter(it.transactionTimeout()))
            .toList();
    if (once == null) {
      List<CommitVerifyingInvoker> unfenced =
          validators.stream().map(HandlerMethodValidator::callWithoutRow).toList();
      return (messages, attempt) -> {
        int handler = method.handlerIndexOf(messages.get(0));
        return unfenced
            .get(handler)
            .call(() -> method.call(messages), timeoutStarters.get(handler));
      };
    }
    return (messages, attempt) -> {
      int handler = method.handlerIndexOf(messages.get(0));
      ListenerMethod limited =
          some -> {
            timeoutStarters.get(handler).run();
            return method.call(some);
          };
      ListenerMethod called =
          handledGroup == null ? limited : inbox.obtain().claiming(handledGroup, limited);
      MethodTransaction chosen = withRow.get(handler);
      return InboxDeferral.suits(config)
          ? inbox.obtain().callDeferring(chosen, called, config.group(), messages, attempt)
          : inbox.obtain().call(chosen, called, config.group(), messages, attempt);
    };
  }

  private String resolved(String text) {
    try {
      String value = beans.resolveEmbeddedValue(text);
      return value == null ? "" : value.strip();
    } catch (IllegalArgumentException e) {
      throw new SetupException(
          "A listener's annotation refers to a missing property: " + e.getMessage(),
          "Set the property, or give a default in the annotation: ${name:default}.");
    }
  }

  /**
   * The lock is not held during the wait, because a listener that is finishing its last message may
   * call {@link #pause}.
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

  @Override
  public synchronized List<ListenerState> states() {
    return running.values().stream().map(ListenerContainer::state).toList();
  }

  @Override
  public void pause(String group) {
    listener(group).pause();
  }

  @Override
  public void resume(String group) {
    listener(group).resume();
  }

  private synchronized ListenerContainer listener(String group) {
    return running.values().stream()
        .filter(it -> it.listenerConfig().names().contains(group))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "no listener has the group "
                    + group
                    + "; the existing groups are "
                    + running.keySet()));
  }

  @Override
  public List<String> problems() {
    List<String> all = new ArrayList<>(databaseProblem().stream().toList());
    all.addAll(scanner.problems());
    synchronized (this) {
      running.values().forEach(it -> it.trouble().ifPresent(reason -> all.add(it + ": " + reason)));
    }
    return List.copyOf(all);
  }

  private boolean usesInbox() {
    return scanner.listeners().stream().anyMatch(it -> databaseOf(it) != null);
  }

  private Optional<String> databaseProblem() {
    return usesInbox() ? inbox.obtain().trouble() : Optional.empty();
  }

  @Override
  public synchronized boolean isRunning() {
    return !running.isEmpty();
  }
}

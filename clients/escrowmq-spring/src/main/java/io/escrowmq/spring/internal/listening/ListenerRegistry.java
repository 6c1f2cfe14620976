package io.escrowmq.spring.internal.listening;

import io.escrowmq.inbox.checkpoint.ProcessedRows;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowListeners;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.Implementation;
import io.escrowmq.spring.ListenerDefaults;
import io.escrowmq.spring.ListenerState;
import io.escrowmq.spring.OnceInDatabase;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.checkpoints.CheckpointSupervisor;
import io.escrowmq.spring.internal.client.SharedClient;
import io.escrowmq.spring.internal.listening.ListenerScanner.AnnotatedMethod;
import io.escrowmq.spring.internal.messages.MessageObservations;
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
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/** Creates and runs a container for each of an application's listeners. Thread-safe. */
public final class ListenerRegistry implements Implementation.Listeners {

  private static final Logger log = LoggerFactory.getLogger(EscrowListeners.class);

  private static final Duration START_TIMEOUT = Duration.ofSeconds(5);

  private final SingletonSupplier<InboxTransactions> inbox;
  private final Supplier<MessageHandlerMethodFactory> methods;
  private final ObjectProvider<OnceInDatabase> database;
  private final Supplier<ObservationRegistry> registry;
  private final Supplier<EscrowTemplate> template;
  private final ListenerScanner scanner = new ListenerScanner();

  /** The containers by group. */
  private final Map<String, ListenerContainer> running = new LinkedHashMap<>();

  public ListenerRegistry(
      Supplier<MessageHandlerMethodFactory> methods,
      ObjectProvider<OnceInDatabase> database,
      Supplier<ObservationRegistry> registry,
      Supplier<EscrowTemplate> template) {
    this.methods = methods;
    this.database = database;
    this.registry = registry;
    this.template = template;
    this.inbox = SingletonSupplier.of(() -> new InboxTransactions(database.getObject()));
  }

  @Override
  public void add(Object bean, String name) {
    scanner.add(bean, name);
  }

  @Override
  public synchronized void start(
      @Nullable ConfigurableBeanFactory beans,
      Function<BeanFactory, SharedClient> client,
      ListenerDefaults defaults) {
    if (beans instanceof ConfigurableListableBeanFactory factory) {
      scanner.addRemainingBeans(factory);
    }
    // Validates all listeners before any of them waits for a server.
    running.putAll(containers(beans, client, defaults));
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

  private Map<String, ListenerContainer> containers(
      @Nullable ConfigurableBeanFactory beans,
      Function<BeanFactory, SharedClient> client,
      ListenerDefaults defaults) {
    Map<String, ListenerContainer> all = new LinkedHashMap<>();
    if (scanner.listeners().isEmpty()) {
      return all;
    }
    ConfigurableBeanFactory application =
        Objects.requireNonNull(beans, "the bean factory is not set");
    SharedClient shared = client.apply(application);
    MessageHandlerMethodFactory factory = methods.get();
    MethodFactoryCheck.requireVerifying(factory);
    ListenerMethodBinder binder = new ListenerMethodBinder(application, factory, template);
    List<AnnotatedMethod> listeners = scanner.listeners();
    List<ListenerConfig> configs = configsOf(application, listeners, defaults);
    GroupRenameDetector.Application identity =
        new GroupRenameDetector.Application(
            shared.group(),
            resolved(application, "${spring.application.name:}"),
            resolved(application, "${HOSTNAME:}"),
            configs);
    for (int i = 0; i < listeners.size(); i++) {
      AnnotatedMethod one = listeners.get(i);
      ListenerConfig config = configs.get(i);
      ListenerContainer container =
          new ListenerContainer(
              shared,
              invokerOf(application, binder, one, config),
              one.once() && database.getIfAvailable() != null,
              checkpointsOf(shared, one, config),
              renameGuardOf(application, identity, one, config));
      requireOwnNames(container, one.method(), all.values());
      all.put(config.group(), container);
    }
    return all;
  }

  private static List<ListenerConfig> configsOf(
      ConfigurableBeanFactory beans, List<AnnotatedMethod> listeners, ListenerDefaults defaults) {
    ListenerConfigReader reader = new ListenerConfigReader(it -> resolved(beans, it), defaults);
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
      ConfigurableBeanFactory beans,
      GroupRenameDetector.Application application,
      AnnotatedMethod one,
      ListenerConfig config) {
    OnceInDatabase once =
        one.once() && one.listener().isPresent() ? database.getIfAvailable() : null;
    if (once == null) {
      return null;
    }
    Class<?> beanClass = ClassUtils.getUserClass(AopUtils.getTargetClass(one.bean()));
    List<String> replaced =
        Stream.of(one.listener().orElseThrow().replacedGroups())
            .map(it -> resolved(beans, it))
            .toList();
    return new GroupRenameGuard(
        once.transaction().database(),
        new GroupRenameDetector(application, config, replaced, beanClass, one.method()));
  }

  private @Nullable CheckpointSupervisor checkpointsOf(
      SharedClient client, AnnotatedMethod one, ListenerConfig config) {
    OnceInDatabase once = one.once() ? database.getIfAvailable() : null;
    // A checkpoint would create a group that keeps its messages.
    return once == null
            || !once.hasCheckpoints()
            || config.deliveryMode().broadcast()
            || config.temporary()
        ? null
        : new CheckpointSupervisor(
            client,
            once.checkpointDatabase(),
            ProcessedRows.INBOX,
            config.group(),
            config.topics());
  }

  private ListenerInvoker invokerOf(
      ConfigurableBeanFactory beans,
      ListenerMethodBinder binder,
      AnnotatedMethod one,
      ListenerConfig config) {
    boolean batch = config.deliveryMode().batch() > 1;
    ListenerMethod method =
        one.handlers().isEmpty()
            ? binder.bind(one.bean(), one.method(), batch)
            : binder.bindHandlers(one.bean(), one.handlers(), batch);
    ListenerBeanResolver beanResolver = new ListenerBeanResolver(beans);
    String errorHandler = one.listener().map(EscrowListener::errorHandler).orElse("");
    ListenerInvoker.Collaborators collaborators =
        new ListenerInvoker.Collaborators(
            new MessageObservations(registry.get()),
            template,
            beanResolver.interceptors(),
            beanResolver.errorHandler(resolved(beans, errorHandler), one.method()));
    return new ListenerInvoker(config, method, callOf(beans, one, method, config), collaborators);
  }

  /** Returns the call that uses the transaction of the method for the message's type. */
  private ListenerInvoker.TransactionalCall callOf(
      ConfigurableBeanFactory beans,
      AnnotatedMethod one,
      ListenerMethod method,
      ListenerConfig config) {
    List<Method> declared = one.handlers().isEmpty() ? List.of(one.method()) : one.handlers();
    List<HandlerMethodValidator> validators =
        declared.stream().map(it -> HandlerMethodValidator.of(beans, one.bean(), it)).toList();
    OnceInDatabase once = one.once() ? database.getIfAvailable() : null;
    List<MethodTransaction> withRow =
        once == null
            ? List.of()
            : validators.stream().map(it -> it.transactionWithRow(once)).toList();
    if (config.deliveryMode().shareTransaction()) {
      TransactionSharing.validate(method, withRow, new ListenerBeanResolver(beans).interceptors());
    }
    if (once == null) {
      List<CommitVerifyingInvoker> unfenced =
          validators.stream().map(HandlerMethodValidator::callWithoutRow).toList();
      return (messages, attempt) ->
          unfenced.get(method.handlerIndexOf(messages.get(0))).call(() -> method.call(messages));
    }
    FirstDeliveryFilter firstDeliveries = new FirstDeliveryFilter(config);
    return (messages, attempt) -> {
      MethodTransaction chosen = withRow.get(method.handlerIndexOf(messages.get(0)));
      return firstDeliveries.accepts(messages)
          ? inbox.obtain().callFirstDelivery(chosen, method, config.group(), messages, attempt)
          : inbox.obtain().call(chosen, method, config.group(), messages, attempt);
    };
  }

  private static String resolved(ConfigurableBeanFactory beans, String text) {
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
    }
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
    return scanner.listeners().stream().anyMatch(AnnotatedMethod::once)
        && database.getIfAvailable() != null;
  }

  private Optional<String> databaseProblem() {
    return usesInbox() ? inbox.obtain().trouble() : Optional.empty();
  }

  @Override
  public synchronized boolean isRunning() {
    return !running.isEmpty();
  }
}

package io.escrowmq.spring.internal.sagas;

import static io.escrowmq.spring.internal.listening.ListenerScanner.annotationOf;
import static io.escrowmq.spring.internal.listening.ListenerScanner.stepMethodsOf;

import io.escrowmq.inbox.checkpoint.ProcessedRows;
import io.escrowmq.light.Subscription;
import io.escrowmq.receiver.internal.CheckpointSupervisor;
import io.escrowmq.receiver.internal.ReplayableTransaction;
import io.escrowmq.saga.CheckpointedTransactions;
import io.escrowmq.saga.EscrowSagas;
import io.escrowmq.saga.LocalTransactions;
import io.escrowmq.saga.LocalTransactions.Purpose;
import io.escrowmq.saga.Step;
import io.escrowmq.spring.Confirm;
import io.escrowmq.spring.SagaStep;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.Undo;
import io.escrowmq.spring.internal.checkpoints.CheckpointedTransaction;
import io.escrowmq.spring.internal.client.CallDurations;
import io.escrowmq.spring.internal.client.SharedClient;
import io.escrowmq.spring.internal.database.InboxDatabase;
import io.escrowmq.spring.internal.listening.ListenerBeanResolver;
import io.escrowmq.spring.internal.transactions.MethodTransaction;
import io.escrowmq.spring.internal.transactions.PoolConsumer;
import io.escrowmq.spring.internal.transactions.WatchingProxy;
import io.micrometer.observation.ObservationRegistry;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.sql.Connection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.ResolvableType;

/**
 * Builds saga steps from the methods with {@link SagaStep}, {@link Undo} and {@link Confirm}. Not
 * thread-safe.
 */
public final class StepMethods {

  private final ConfigurableListableBeanFactory beans;
  private final Map<String, StepMethod> steps = new TreeMap<>();
  private final Map<String, StepMethod> undos = new TreeMap<>();
  private final Map<String, StepMethod> confirmations = new TreeMap<>();

  /** Scans all singletons; lazy ones with such methods are created. */
  public StepMethods(ConfigurableListableBeanFactory beans) {
    this.beans = beans;
    for (String name : beans.getBeanNamesForType(Object.class, false, false)) {
      Class<?> type = AutoProxyUtils.determineTargetClass(beans, name);
      if (type != null && !type.getName().startsWith("org.springframework.")) {

        stepMethodsOf(type).forEach(method -> add(beans.getBean(name), method));
      }
    }
  }

  private void add(Object bean, Method method) {
    StepMethod stepMethod = StepMethod.of(beans, bean, method);
    annotationOf(method, SagaStep.class).ifPresent(it -> put(steps, it.value(), stepMethod, 1));
    annotationOf(method, Undo.class).ifPresent(it -> put(undos, it.value(), stepMethod, 2));
    annotationOf(method, Confirm.class)
        .ifPresent(it -> put(confirmations, it.value(), stepMethod, 2));
  }

  private static void put(
      Map<String, StepMethod> all, String step, StepMethod stepMethod, int maxPayloads) {
    StepMethod other = all.put(step, stepMethod);
    if (other != null) {
      throw new SetupException(
          "Two methods have the same annotation for step "
              + step
              + ": "
              + other.method()
              + " and "
              + stepMethod.method(),
          "Remove one of them.");
    }
    if (stepMethod.payloads().size() > maxPayloads) {
      throw new SetupException(
          stepMethod.method() + " has too many parameters",
          "A step method takes the command; an undo or confirm method may also take the"
              + " step's answer. Each may additionally take a StepCall.");
    }
  }

  /** Whether the application has no method with one of the annotations. */
  public boolean isEmpty() {
    return steps.isEmpty() && undos.isEmpty() && confirmations.isEmpty();
  }

  /**
   * Returns the steps. Throws {@link SetupException} if the methods of a step are inconsistent.
   *
   * @param database empty if the application has none
   */
  public List<DeclaredStep> steps(Optional<InboxDatabase> database) {
    for (Map<String, StepMethod> followUps : List.of(undos, confirmations)) {
      followUps.forEach((name, stepMethod) -> {
        if (!steps.containsKey(name)) {
          throw new SetupException(
              stepMethod.method()
                  + " belongs to step "
                  + name
                  + ", but no method has @SagaStep with that name",
              "Add that method, or correct the name to one of " + steps.keySet() + ".");
        }
      });
    }
    undos.values().forEach(undo -> undo.validator().requireVoid("@Undo"));
    confirmations
        .values()
        .forEach(confirmation -> confirmation.validator().requireVoid("@Confirm"));
    return steps.keySet().stream().map(name -> declared(name, database)).toList();
  }

  /**
   * Validates and serves the steps, and reports the name and subscription of each.
   *
   * @return the supervisors by step, if the database has checkpoints; they subscribe later, and
   *     again after a restore
   */
  Map<String, CheckpointSupervisor> serve(
      SharedClient client,
      EscrowSagas sagas,
      @Nullable InboxDatabase database,
      BiConsumer<String, Subscription> onServed) {
    List<DeclaredStep> steps = steps(Optional.ofNullable(database));
    Map<String, PoolConsumer> consumers = new TreeMap<>();
    steps.forEach(it -> consumers.put(it.step().name(), it.poolConsumer()));
    sagas.addInterceptor((command, next) -> {
      PoolConsumer consumer = consumers.get(command.step());
      if (consumer == null) { // the application serves this step itself
        next.call();
      } else {
        consumer.call(next);
      }
    });
    sagas.addInterceptor(
        new ObservingStepInterceptor(
            beans
                .getBeanProvider(ObservationRegistry.class)
                .getIfAvailable(() -> ObservationRegistry.NOOP),
            new ListenerBeanResolver(beans).interceptors()));
    if (database == null) {
      steps.forEach(it -> onServed.accept(it.step().name(), sagas.serve(it.step())));
      return Map.of();
    }
    Map<String, CheckpointSupervisor> supervisors = new TreeMap<>();
    for (DeclaredStep it : steps) {
      String name = it.step().name();
      LocalTransactions plain = it.transactionsIn(database);
      if (database.hasCheckpoints()) {
        sagas.acceptAnswers(it.step(), plain); // the supervisor waits for a broker
        CheckpointSupervisor supervisor =
            new CheckpointSupervisor(
                client.checkpointed(name, List.of(name)),
                database.checkpointTables(ProcessedRows.STEPS),
                null);
        supervisor.start(
            new StepSubscriber(
                session -> {
                  Subscription served =
                      sagas.serveInSession(
                          it.step(),
                          new CheckpointedTransactions(plain, session, StepMethods::enlist));
                  onServed.accept(name, served);
                  return served;
                },
                CallDurations.shutdownWait(beans)));
        supervisors.put(name, supervisor);
      } else {
        onServed.accept(name, sagas.serveWithoutCheckpoints(it.step(), plain));
      }
    }
    return supervisors;
  }

  private static Connection enlist(ReplayableTransaction transaction, Connection connection) {
    new CheckpointedTransaction(transaction).register();
    return WatchingProxy.targetOf(connection);
  }

  private DeclaredStep declared(String name, Optional<InboxDatabase> database) {
    StepMethod stepMethod = Objects.requireNonNull(steps.get(name));
    SagaStep annotation = annotationOf(stepMethod.method(), SagaStep.class).orElseThrow();
    requireConsistent(annotation);
    if (database.isEmpty() && !annotation.outside()) {
      InboxDatabase.requireNoReactiveManager(beans, stepMethod.method(), "outside = true");
    }
    Map<Purpose, StepMethod> methods = new EnumMap<>(Map.of(Purpose.STEP, stepMethod));
    Optional.ofNullable(undos.get(name)).ifPresent(it -> methods.put(Purpose.UNDO, it));
    Optional.ofNullable(confirmations.get(name)).ifPresent(it -> methods.put(Purpose.CONFIRM, it));
    Map<Purpose, MethodTransaction> transactions = new EnumMap<>(Purpose.class);
    if (database.isPresent() && annotation.transactional()) {
      methods.forEach((purpose, it) ->
          transactions.put(purpose, it.validator().transactionWithRow(database.get())));
    } else {
      methods.replaceAll((purpose, it) -> it.withoutRow(database.isPresent()));
    }
    StepRetryReader reader = new StepRetryReader(beans, stepMethod.method());
    Step<Object, Object> step =
        withFollowUps(reader.withRate(create(name, methods), annotation), annotation, methods)
            .concurrency(annotation.concurrency())
            .retry(reader.read(annotation));
    if (annotation.outside()) {
      step = annotation.transactional() ? step.outside() : step.outsideWithoutTransaction();
    }
    return new DeclaredStep(step, annotation, transactions);
  }

  private void requireConsistent(SagaStep annotation) {
    String name = annotation.value();
    boolean hasUndo = undos.containsKey(name);
    if (hasUndo != (annotation.undo() == SagaStep.Undoing.BY_METHOD)) {
      throw new SetupException(
          "Step "
              + name
              + (hasUndo
                  ? " has a method with @Undo, but declares undo = " + annotation.undo()
                  : " has no method with @Undo"),
          "Use either an @Undo method, or undo = NOTHING (the effect may remain), or undo ="
              + " IMPOSSIBLE (the step is the pivot, or comes after it).");
    }
    if (!annotation.transactional() && !annotation.outside()) {
      throw new SetupException(
          "Step " + name + " has transactional = false, so its effect could happen twice",
          "Remove transactional = false, or make the step idempotent and add outside = true.");
    }
  }

  private static Step<Object, Object> create(String name, Map<Purpose, StepMethod> methods) {
    StepMethod stepMethod = Objects.requireNonNull(methods.get(Purpose.STEP));
    Type command =
        methods.values().stream()
            .flatMap(it -> it.payloads().stream().limit(1))
            .findFirst()
            .orElse(Object.class);
    Type answer = stepMethod.resultType();
    methods.values().forEach(it -> requireCompatible(it, List.of(command, answer)));
    return Step.ofTypes(name, command, answer, (order, call) -> stepMethod.call(order, null, call));
  }

  private static Step<Object, Object> withFollowUps(
      Step<Object, Object> plain, SagaStep annotation, Map<Purpose, StepMethod> methods) {
    StepMethod confirmation = methods.get(Purpose.CONFIRM);
    Step<Object, Object> step =
        confirmation == null ? plain : plain.confirm(confirmation::call, confirmation.arguments());
    StepMethod undo = methods.get(Purpose.UNDO);
    if (undo == null) {
      return annotation.undo() == SagaStep.Undoing.NOTHING
          ? step.nothingToUndo()
          : step.cannotBeUndone();
    }
    step = step.undo(undo::call, undo.arguments());
    return annotationOf(undo.method(), Undo.class).orElseThrow().acrossVersions()
        ? step.undoAcrossVersions()
        : step;
  }

  /**
   * Checks the parameter types at startup; otherwise the method would first fail when a step must
   * be undone.
   */
  private static void requireCompatible(StepMethod followUp, List<Type> given) {
    List<Type> wanted = followUp.payloads();
    for (int i = 0; i < wanted.size(); i++) {
      if (!ResolvableType.forType(wanted.get(i))
          .isAssignableFrom(ResolvableType.forType(given.get(i)))) {
        throw new SetupException(
            followUp.method()
                + " has a parameter of type "
                + wanted.get(i).getTypeName()
                + ", but would receive a "
                + given.get(i).getTypeName(),
            "The parameters must be the step's command, followed by the step's return value.");
      }
    }
  }
}

package io.escrowmq.spring.internal.sagas;

import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.DaemonThreads;
import io.escrowmq.receiver.internal.CheckpointSupervisor;
import io.escrowmq.saga.EscrowSagas;
import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaJson;
import io.escrowmq.spring.ListenerState;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.client.CallDurations;
import io.escrowmq.spring.internal.client.SharedClient;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.internal.database.InboxDatabase;
import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.spring.internal.sending.MessageSender;
import io.escrowmq.spring.internal.template.DefaultOutbox;
import io.escrowmq.tables.ApplicationTable;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Serves the application's {@code SagaStep} methods and {@link Saga} beans while the application
 * runs. As a lifecycle bean, it starts last and stops first.
 */
public final class SagaServices implements SmartLifecycle {
  private static final Logger log = LoggerFactory.getLogger(SagaServices.class);
  private static final Duration START_TIMEOUT = Duration.ofSeconds(5);

  private final ConfigurableListableBeanFactory beans;
  private final TablePolicy createsTables;

  /** The subscriptions, keyed by a description of the step or saga. */
  private final Map<String, io.escrowmq.light.Subscription> running = new ConcurrentSkipListMap<>();

  private volatile @Nullable EscrowSagas serving;
  private volatile Map<String, CheckpointSupervisor> checkpoints = Map.of();

  /** Decides whether the application may create tables in a database. */
  @FunctionalInterface
  public interface TablePolicy {
    /** Called once, at startup. */
    boolean allows(ApplicationDatabase database) throws SQLException;
  }

  /**
   * Creates the service. No bean is resolved before it starts.
   *
   * @param beans must contain an {@link Outbox} and a {@link SagaJson}, and an {@code
   *     OnceInDatabase} if there is a database
   * @param createsTables whether {@code escrow_step} is created if it is missing
   */
  public SagaServices(ConfigurableListableBeanFactory beans, TablePolicy createsTables) {
    this.beans = beans;
    this.createsTables = createsTables;
  }

  @Override
  public synchronized void start() {
    try {
      StepMethods methods = new StepMethods(beans);
      List<Saga<?>> composing = composing();
      if (!methods.isEmpty() || !composing.isEmpty()) {
        serve(methods, composing);
      }
    } catch (IllegalArgumentException e) {
      stop();
      throw new SetupException(
          "A saga cannot be served: " + e.getMessage(), "See docs/guide/sagas.md.");
    }
  }

  private List<Saga<?>> composing() {
    Map<String, Saga<?>> byName = new TreeMap<>();
    for (Saga<?> saga : beans.getBeansOfType(Saga.class, false, false).values()) {
      if (byName.put(saga.name(), saga) != null) {
        throw new IllegalArgumentException("two Saga beans have the name " + saga.name());
      }
    }
    return byName.values().stream().filter(Saga::composes).toList();
  }

  private void serve(StepMethods methods, List<Saga<?>> composing) {
    InboxDatabase database = methods.isEmpty() ? null : InboxDatabase.find(beans);
    EscrowSagas sagas = newSagas();
    if (database != null) {
      prepare(database.database());
      answerThroughOutbox(sagas, database);
    }
    checkpoints =
        methods.serve(
            client(), sagas, database, (name, served) -> running.put("step " + name, served));
    composing.forEach(saga -> running.put("saga " + saga.name(), sagas.serve(saga)));
    serving = sagas;
    for (CheckpointSupervisor step : checkpoints.values()) {
      if (!step.awaitStart(START_TIMEOUT)) {
        break;
      }
    }
  }

  /** Without an outbox in the steps' database, an answer asks the broker before it commits. */
  private void answerThroughOutbox(EscrowSagas sagas, InboxDatabase database) {
    MessageSender sender = DefaultOutbox.of(beans.getBean(Outbox.class)).sender();
    if (sender.writesRowsIn(database.database().access())) {
      sagas.setOutbox((_, reply) ->
          sender.send(
              new MessageDraft(
                  Saga.TOPIC,
                  ByteBuffer.wrap(Wire.body(reply)),
                  null,
                  List.of(),
                  null,
                  null,
                  null,
                  Map.of(),
                  null),
              false));
    }
  }

  private SharedClient client() {
    return DefaultOutbox.of(beans.getBean(Outbox.class)).client();
  }

  private EscrowSagas newSagas() {
    EscrowSagas sagas = new EscrowSagas(client().get(), beans.getBean(SagaJson.class));
    sagas.setApplicationName(
        Objects.requireNonNullElse(beans.resolveEmbeddedValue("${spring.application.name:}"), ""));

    return sagas;
  }

  /**
   * Returns the instance that serves the steps. The instance accepts answers to steps even after
   * this service has stopped.
   */
  EscrowSagas serving() {
    EscrowSagas sagas = serving;
    if (sagas == null) {
      throw new IllegalStateException(
          "this application serves no saga step, or has not started yet: answer a step in the"
              + " application that serves it");
    }
    return sagas;
  }

  /**
   * Creates the table {@code escrow_step} if the policy allows that, and otherwise logs an error if
   * the table is missing. Until the table exists, steps fail and the server retries them.
   */
  private void prepare(ApplicationDatabase database) {
    try {
      if (createsTables.allows(database)) {
        database.create(ApplicationTable.STEP);
      } else if (!database.access().hasTable("escrow_step")) {
        log.error(
            "The table escrow_step is missing, and @SagaStep methods fail until it exists:"
                + " './mq ddl --vendor VENDOR' prints its"
                + " script; or set escrowmq.client.create-tables=always");
      }
    } catch (SQLException e) {
      log.error(
          "The table escrow_step could not be found or created, and @SagaStep methods fail"
              + " until it exists",
          e);
    }
  }

  /** Returns whether a {@code SagaStep} method of this application handles the step's commands. */
  public boolean serves(String step) {
    return running.containsKey("step " + step) || checkpoints.containsKey(step);
  }

  /**
   * Returns the reasons why steps or sagas receive no commands, one line each; empty if all are
   * healthy.
   */
  public List<String> problems() {
    List<String> all = new ArrayList<>();
    checkpoints.forEach((step, supervisor) ->
        supervisor.problem().ifPresent(it -> all.add("step " + step + ": " + it)));
    running.forEach((name, subscription) ->
        subscription.lastError().ifPresent(it -> all.add(name + ": " + it.getMessage())));
    return all;
  }

  /** Returns the current state of the steps that have subscribed. */
  public List<ListenerState> states() {
    List<ListenerState> all = new ArrayList<>();
    running.forEach((description, subscription) -> {
      if (description.startsWith("step ")) {
        String step = description.substring("step ".length());
        String trouble =
            Optional.ofNullable(checkpoints.get(step))
                .flatMap(CheckpointSupervisor::problem)
                .or(() -> subscription.lastError().map(Exception::getMessage))
                .orElse("");
        all.add(
            new ListenerState(
                step,
                List.of(step),
                description,
                false,
                trouble,
                subscription.pauseReason().orElse("")));
      }
    });
    return all;
  }

  /** Waits for the commands in progress, within Spring's timeout for all steps together. */
  @Override
  public synchronized void stop() {
    running.values().forEach(Wire::beginToClose);
    List<CompletableFuture<?>> ends = new ArrayList<>();
    checkpoints.values().forEach(it -> ends.add(it.stop()));
    running.forEach((description, subscription) -> {
      if (checkpoints.keySet().stream().noneMatch(step -> description.equals("step " + step))) {
        Duration wait = CallDurations.shutdownWait(beans);
        ends.add(
            CompletableFuture.runAsync(
                () -> subscription.close(wait), task -> DaemonThreads.start("stop", task)));
      }
    });
    ends.forEach(CompletableFuture::join);
    checkpoints = Map.of();
    running.clear();
  }

  /** Stops on another thread, so that saga steps and listeners finish their work concurrently. */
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
  public synchronized boolean isRunning() {
    return !running.isEmpty() || !checkpoints.isEmpty();
  }
}

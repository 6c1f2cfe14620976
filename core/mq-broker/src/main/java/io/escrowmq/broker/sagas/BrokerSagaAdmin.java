package io.escrowmq.broker.sagas;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.runtime.BrokerAdmissionControl;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.MessageLookups;
import io.escrowmq.broker.sending.SagaChecks;
import io.escrowmq.saga.coordinator.CommandToken;
import io.escrowmq.saga.coordinator.OperatorActions;
import io.escrowmq.saga.coordinator.SagaCancellation;
import io.escrowmq.saga.coordinator.SagaDigests;
import io.escrowmq.saga.coordinator.SagaInstance;
import io.escrowmq.saga.coordinator.SagaMessages;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.sagas.SagaDetails;
import io.escrowmq.spi.protocol.sagas.SagaEntry;
import io.escrowmq.spi.protocol.sagas.SagaStatus;
import io.escrowmq.spi.protocol.sagas.SagaWish;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.tx.OperatorDecisions;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Serves operators' saga requests, and the applications that query, await and cancel their sagas.
 * Reads sagas from the store, and applies changes between two batches of the engine.
 */
final class BrokerSagaAdmin implements SagaDesk {
  private static final Pattern ID = Pattern.compile("[0-9a-f]{32}");

  /** The maximum number of sagas examined for one page of a search. */
  private static final int MAX_SCANNED = 2_000;

  private static final Duration MAX_WAIT = Duration.ofSeconds(20);

  private final SagaEngine engine;
  private final Storage storage;
  private final BrokerRuntime runtime;
  private final BrokerAdmissionControl admissionControl;
  private final SagaMessageEncoder messageEncoder;
  private final StoredAuditLog audit;
  private final OperatorDecisions.FourEyes fourEyes;

  /**
   * Creates an instance.
   *
   * @param fourEyes whether an operator's action needs a second operator's approval, as for
   *     transactions
   */
  BrokerSagaAdmin(
      SagaEngine engine,
      Storage storage,
      BrokerRuntime runtime,
      BrokerAdmissionControl admissionControl,
      SagaMessageEncoder messageEncoder,
      StoredAuditLog audit,
      OperatorDecisions.FourEyes fourEyes) {
    this.engine = engine;
    this.storage = storage;
    this.runtime = runtime;
    this.admissionControl = admissionControl;
    this.messageEncoder = messageEncoder;
    this.audit = audit;
    this.fourEyes = fourEyes;
  }

  @Override
  public Page list(Query query) {
    if (query.limit() < 1 || query.limit() > MAX_LIMIT) {
      throw BrokerExceptions.invalidParameter(
          "the page size is out of range: " + query.limit() + " sagas",
          "Use a limit from 1 to " + MAX_LIMIT + ".");
    }
    return BrokerExceptions.translate(
        () -> {
          if (query.saga().isEmpty() || query.key().isEmpty()) {
            return scan(query);
          }
          Optional<SagaInstance> only =
              tables().saga(SagaDigests.sagaId(tables().secret(), query.saga(), query.key()));
          return new Page(
              only.map(SagaInstance::entry).filter(it -> matches(it, query)).stream().toList(),
              Optional.empty());
        },
        "Start again without a cursor.");
  }

  private Page scan(Query query) {
    List<SagaEntry> found = new ArrayList<>();
    Optional<Bytes> after = query.cursor().map(Bytes::utf8);
    int left = query.saga().isEmpty() && query.key().isEmpty() ? query.limit() : MAX_SCANNED;
    for (SagaStatus status : statusesFrom(query)) {
      for (SagaTables.TimedEntry entry : tables().listed(status, after, left)) {
        // Skip a saga whose status has changed since the list was read; it is listed under its new
        // status.
        tables()
            .saga(entry.id())
            .map(SagaInstance::entry)
            .filter(it -> it.status() == status && matches(it, query))
            .ifPresent(found::add);
        left--;
        if (left == 0 || found.size() == query.limit()) {
          return new Page(found, Optional.of(entry.key().asUtf8()));
        }
      }
      after = Optional.empty();
    }
    return new Page(found, Optional.empty());
  }

  private static List<SagaStatus> statusesFrom(Query query) {
    List<SagaStatus> rest =
        Stream.of(SagaStatus.values())
            .filter(query.statuses()::contains)
            .dropWhile(status ->
                query.cursor().filter(it -> !it.startsWith(SagaTables.prefix(status))).isPresent())
            .toList();
    if (query.cursor().filter(it -> rest.isEmpty() || it.length() > Byte.MAX_VALUE).isPresent()) {
      throw new IllegalArgumentException("the cursor does not belong to this list");
    }
    return rest;
  }

  private static boolean matches(SagaEntry saga, Query query) {
    return query.statuses().contains(saga.status())
        && (query.saga().isEmpty() || query.saga().equals(saga.saga()))
        && (query.key().isEmpty() || query.key().equals(saga.key()));
  }

  @Override
  public Optional<SagaDetails> find(String id) {
    return ID.matcher(id).matches()
        ? BrokerExceptions.translate(
            () -> tables().saga(id).map(it -> it.details(tables(), runtime.time().nowMs())))
        : Optional.empty();
  }

  @Override
  public Verdict steer(String id, SagaWish requested, String operator, String reason) {
    SagaWish action =
        BrokerExceptions.translate(
            () -> {
              OperatorDecisions.check(operator, reason);
              return OperatorActions.validated(requested);
            },
            "See './mq saga --help'.");
    AtomicReference<Verdict> verdict = new AtomicReference<>(new Verdict.NotFound());
    if (ID.matcher(id).matches()) {
      BrokerExceptions.run(() ->
          engine.write(batch ->
              batch
                  .saga(id)
                  .flatMap(sagaInstance -> {
                    SagaEntry before = sagaInstance.entry();
                    OperatorActions.ActionResult actionResult =
                        new OperatorActions(
                                batch.stateMachine(sagaInstance),
                                Optional.of(fourEyes.window()).filter(_ -> fourEyes.required()))
                            .execute(action, operator, reason);
                    verdict.set(actionResult.verdict());
                    actionResult
                        .effects()
                        .ifPresent(effects -> {
                          batch.add(effects);
                          batch.add(
                              record(before, action, actionResult.verdict(), operator, reason));
                        });
                    return actionResult.effects();
                  })
                  .isPresent()));
    }
    return Objects.requireNonNull(verdict.get());
  }

  private Mutation record(
      SagaEntry saga, SagaWish action, Verdict verdict, String operator, String reason) {
    Map<String, Object> after = new LinkedHashMap<>();
    after.put("saga", saga.saga());
    after.put("key", saga.key());
    after.put("wish", action.kind());
    if (action.kind().answers()) {
      after.put("step", action.step());
    }
    after.put(
        "status", verdict instanceof Verdict.Applied(SagaStatus status) ? status : saga.status());
    Author author = Author.of(operator, Author.current().from(), reason);
    return audit.record(
        author,
        verdict instanceof Verdict.Proposed ? "saga.propose" : "saga.steer",
        saga.id(),
        Map.of("status", saga.status()),
        after);
  }

  @Override
  public List<String> topicsOf(ByteBuffer body, int systemFlag) {
    return SagaChecks.topicsOf(TOPIC, body, systemFlag, messageEncoder.topics());
  }

  @Override
  public Optional<String> commandTopicOf(Message reply) {
    return BrokerExceptions.translate(() ->
        SagaReplies.commandTopicOf(
            reply, messageEncoder.topics(), storage.tables(), runtime.peers()));
  }

  @Override
  public Optional<SagaEntry> findByCommand(
      String topic, long sinceMs, Predicate<SagaEntry> filter) {
    return BrokerExceptions.translate(() ->
        messageEncoder.topics().readQueues(topic).stream()
            .flatMap(queue -> findInQueue(queue, sinceMs, filter).stream())
            .findFirst());
  }

  private Optional<SagaEntry> findInQueue(
      QueueId queue, long sinceMs, Predicate<SagaEntry> filter) {
    QueueBounds bounds = storage.log().bounds(queue);
    if (bounds.size() == 0 || tokenAt(queue, bounds.max() - 1).isEmpty()) {
      return Optional.empty();
    }
    return LongStream.range(
            MessageLookups.firstOffsetSince(storage.log(), queue, sinceMs), bounds.max())
        .mapToObj(offset -> tokenAt(queue, offset).flatMap(it -> tables().saga(it.sagaId())))
        .flatMap(Optional::stream)
        .map(SagaInstance::entry)
        .filter(filter)
        .findFirst();
  }

  private Optional<CommandToken> tokenAt(QueueId queue, long offset) {
    return MessageLookups.firstFrom(
            storage.log(), queue, offset, it -> SagaMessages.tokenOf(it.body()))
        .flatMap(it -> it);
  }

  @Override
  public List<SharedStep> sharedSteps() {
    return engine.sharedSteps();
  }

  @Override
  public Optional<Report> report(String saga, String key, Duration wait) {
    return BrokerExceptions.translate(() -> awaitReport(saga, key, wait));
  }

  /** Implements {@link SagaDesk#report}. */
  private Optional<Report> awaitReport(String saga, String key, Duration wait) {
    admissionControl.checkOpen();
    SagaTables tables = tables();
    String id = SagaDigests.sagaId(tables.secret(), saga, key);
    if (wait.isPositive()) {
      try (SagaEndWaiters.Waiter waiter = engine.waiterFor(id)) {
        Optional<SagaInstance> ended =
            tables.saga(id).filter(it -> it.isStarted() && !it.status().isOpen());
        if (ended.isPresent()) {
          return ended.map(this::reportOf);
        }
        waiter.await(wait.compareTo(MAX_WAIT) < 0 ? wait : MAX_WAIT);
      }
      admissionControl.checkOpen();
    } else if (engine.isUsed()) {
      engine.catchUp();
      engine.router().awaitArrival(saga, key);
    }
    return tables.saga(id).filter(SagaInstance::isStarted).map(this::reportOf);
  }

  private Report reportOf(SagaInstance sagaInstance) {
    return new Report(sagaInstance.entry(), SagaMessages.report(sagaInstance, tables()));
  }

  @Override
  public Cancellation cancel(String saga, String key, String reason) {
    return BrokerExceptions.translate(
        () -> cancelByKey(saga, key, reason), "See docs/reference/saga-results.md.");
  }

  /** Implements {@link SagaDesk#cancel}. */
  private Cancellation cancelByKey(String saga, String key, String reason) {
    SagaCancellation.checkReason(reason);
    if (!engine.isUsed()) {
      return Cancellation.NOT_FOUND;
    }
    engine.catchUp();
    String id = SagaDigests.sagaId(tables().secret(), saga, key);
    AtomicReference<Cancellation> result = new AtomicReference<>(Cancellation.NOT_FOUND);
    var _ =
        engine.write(batch -> {
          SagaInstance started = batch.saga(id).filter(SagaInstance::isStarted).orElse(null);
          if (started == null) {
            return false;
          }
          Author caller = Author.current();
          SagaCancellation.Result cancelled =
              engine
                  .canceller()
                  .cancel(batch, started, Author.of(caller.user(), caller.from(), reason));
          result.set(cancelled.cancellation());
          return cancelled.effects().changed();
        });
    return Objects.requireNonNull(result.get());
  }

  private SagaTables tables() {
    return new SagaTables(storage.tables());
  }
}

package io.escrowmq.broker.sagas;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.forwarding.ForwardedMessage;
import io.escrowmq.broker.messages.DerivedMessageIds;
import io.escrowmq.saga.coordinator.SagaCancellation;
import io.escrowmq.saga.coordinator.SagaDigests;
import io.escrowmq.saga.coordinator.SagaInputMessage;
import io.escrowmq.saga.coordinator.SagaInstance;
import io.escrowmq.saga.coordinator.SagaMessageParser;
import io.escrowmq.saga.coordinator.SagaStarter;
import io.escrowmq.saga.coordinator.StartProperties;
import io.escrowmq.saga.coordinator.StepAction;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.storage.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Processes the starts, cancellations and replies in {@link SagaDesk#TOPIC}, and adds their effects
 * to one batch. Used by one thread.
 */
final class SagaEventProcessor {
  private static final Logger LOG = LoggerFactory.getLogger(SagaEventProcessor.class);
  private static final int MAX_LOGGED_EVENTS = 256;

  /** Bounds the memory of parsed events, whose stored bodies may be compressed. */
  private static final int MAX_PARSED_CHARS = 1 << 20;

  /**
   * How long after a rewind a start with a derived id may repeat a lost start. Its born time is
   * that of the listener's latest run, so a repetition looks like a new start.
   */
  private static final long REPLAY_WINDOW_MS = Duration.ofDays(1).toMillis();

  private final SagaBatch batch;
  private final String storeSecret;
  private final SagaMetrics metrics;
  private final StoredAuditLog audit;
  private final SagaCanceller canceller;

  /** The parsed cancellations by saga id. A start that they follow sends no command to run. */
  private final Map<String, List<SagaCancellation.Request>> queuedCancellations = new HashMap<>();

  /**
   * Creates an instance.
   *
   * @param storeSecret the secret from which saga ids are derived
   */
  SagaEventProcessor(
      SagaBatch batch,
      String storeSecret,
      SagaMetrics metrics,
      StoredAuditLog audit,
      SagaCanceller canceller) {
    this.batch = batch;
    this.storeSecret = storeSecret;
    this.metrics = metrics;
    this.audit = audit;
    this.canceller = canceller;
  }

  /** Skips the events that retention has deleted. */
  void skipLost(long from, long to) {
    batch.readUntil(to);
    batch.add(
        audit.record(
            "saga.events-lost",
            SagaDesk.TOPIC,
            Map.of(),
            Map.of("fromOffset", from, "toOffset", to)));
    batch.afterCommit(() -> {
      metrics.skippedEvents.add(to - from);
      LOG.error(
          "retention has deleted {} saga starts or step replies before they were read."
              + " Commands that lack a reply will be sent again, but the deleted starts are lost",
          to - from);
    });
  }

  /** Processes or forwards events in order until the batch is full, and returns their number. */
  int process(List<Message> events, SagaRouter router) {
    List<SagaInputMessage> inputs = new ArrayList<>();
    SagaRouter.Lookup lookup = router.lookup(inputs);
    // Parse first, so that the lookup reads another shard once for all events.
    List<Runnable> steps = new ArrayList<>();
    long parsedChars = 0;
    for (Message event : events) {
      try {
        SagaInputMessage input = SagaMessageParser.read(event.body(), event.systemFlag());
        inputs.add(input);
        if (input instanceof SagaInputMessage.Cancel cancel) {
          queuedCancellations
              .computeIfAbsent(idOf(cancel), _ -> new ArrayList<>())
              .add(canceller.requestOf(event, cancel));
        }
        steps.add(() -> process(event, input, lookup));
        parsedChars += payloadChars(input);
      } catch (IllegalArgumentException e) {
        steps.add(() -> skipEvent(event, String.valueOf(e.getMessage())));
      }
      if (parsedChars >= MAX_PARSED_CHARS) {
        break;
      }
    }
    int processed = 0;
    while (processed < steps.size() && !batch.isFull()) {
      steps.get(processed++).run();
    }
    return processed;
  }

  private static long payloadChars(SagaInputMessage input) {
    return switch (input) {
      case SagaInputMessage.Start start ->
          start.input().length()
              + start.commands().values().stream().mapToLong(String::length).sum();
      case SagaInputMessage.Answer answer -> answer.text().length();
      case SagaInputMessage.Cancel cancel -> cancel.reason().length();
    };
  }

  private void process(Message message, SagaInputMessage input, SagaRouter.Lookup lookup) {
    switch (input) {
      case SagaInputMessage.Start start -> begin(message, start, lookup);
      case SagaInputMessage.Cancel cancel -> cancel(message, cancel, lookup);
      case SagaInputMessage.Answer answer -> {
        Runnable skip = () -> skipEvent(message, "its token matches no saga");
        Optional<SagaInstance> saga = batch.saga(answer.token().sagaId());
        if (saga.isPresent()) {
          saga.filter(answer.token()::isOf).ifPresentOrElse(it -> reply(it, answer), skip);
        } else {
          lookup.route(message, answer).ifPresentOrElse(batch::forward, skip);
        }
      }
    }
  }

  private void reply(SagaInstance saga, SagaInputMessage.Answer answer) {
    if (answer.token().action() != StepAction.COMPOSE) {
      metrics.sharedSteps.replied(
          saga.stepName(answer.token().step()), answer.options(), batch.time.timerMs());
    }
    batch.add(batch.stateMachine(saga).answer(answer));
  }

  private String idOf(SagaInputMessage.Keyed input) {
    return SagaDigests.sagaId(storeSecret, input.saga(), input.key());
  }

  private void cancel(Message message, SagaInputMessage.Cancel cancel, SagaRouter.Lookup lookup) {
    String id = idOf(cancel);
    SagaCancellation.Request request = canceller.requestOf(message, cancel);
    Optional<SagaInstance> row = batch.saga(id);
    if (row.filter(SagaInstance::isStarted).isPresent()) {
      canceller.cancel(batch, row.get(), request);
      return;
    }
    route(row, message, cancel, lookup)
        .ifPresentOrElse(
            batch::forward,
            () ->
                batch.add(
                    SagaCancellation.keepUntilStart(
                        id, cancel, request.sender(), keptIn(row), batch.time)));
  }

  /** A row that keeps cancellations counts as the saga, so other shards forward to this one. */
  private static Optional<ForwardedMessage> route(
      Optional<SagaInstance> row,
      Message message,
      SagaInputMessage.Keyed input,
      SagaRouter.Lookup lookup) {
    return row.isPresent() ? Optional.empty() : lookup.route(message, input);
  }

  private static List<SagaCancellation.Request> keptIn(Optional<SagaInstance> row) {
    return row.map(SagaInstance::earlyCancellations).orElse(List.of());
  }

  private void begin(Message message, SagaInputMessage.Start start, SagaRouter.Lookup lookup) {
    String id = idOf(start);
    // The saga's secret is deterministic, so that services recognize their steps if a restored
    // store processes the start message again.
    // A replayed listener sends its start with the same id, but at a later time.
    String startId = message.uniqueKey().orElse("");
    boolean derived = DerivedMessageIds.isDerived(startId);
    long bornMs = derived ? 0 : message.bornTimeMs();
    String sagaSecret = SagaDigests.of(storeSecret, id, startId, Long.toString(bornMs));
    SagaStarter starter =
        new SagaStarter(start, StartProperties.of(message.propertiesText()), sagaSecret);
    Optional<SagaInstance> existing = batch.saga(id);
    if (existing.filter(SagaInstance::isStarted).isPresent()) {
      batch.add(starter.startAgain(batch.stateMachine(existing.get())));
    } else {
      long firstBornMs = message.bornTimeMs() - (derived ? REPLAY_WINDOW_MS : 0);
      route(existing, message, start, lookup)
          .ifPresentOrElse(
              batch::forward,
              () ->
                  canceller.start(
                      batch,
                      start,
                      keptIn(existing),
                      queuedCancellations.getOrDefault(id, List.of()),
                      reason ->
                          starter.start(id, batch.time, batch.rewindSince(firstBornMs), reason)));
    }
  }

  private void skipEvent(Message message, String reason) {
    long offset = message.queueOffset();
    batch.afterCommit(() -> {
      metrics.skippedEvents.increment();
      long count = metrics.skippedEvents.sum();
      if (count <= MAX_LOGGED_EVENTS
          || Long.bitCount(count) == 1) { // a flood of such messages must not fill the log
        LOG.warn(
            "the message at offset {} of topic {} was ignored: {}",
            offset,
            SagaDesk.TOPIC,
            reason.replaceAll("\\p{Cntrl}", " "));
      }
    });
  }
}

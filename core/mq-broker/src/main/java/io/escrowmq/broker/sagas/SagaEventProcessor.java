package io.escrowmq.broker.sagas;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.saga.coordinator.SagaDigests;
import io.escrowmq.saga.coordinator.SagaInputMessage;
import io.escrowmq.saga.coordinator.SagaInstance;
import io.escrowmq.saga.coordinator.SagaMessageParser;
import io.escrowmq.saga.coordinator.SagaStarter;
import io.escrowmq.saga.coordinator.StartProperties;
import io.escrowmq.saga.coordinator.StepAction;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.storage.Message;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Processes the saga starts and step replies in {@link SagaDesk#TOPIC}, and adds their effects to
 * one batch. Used by one thread.
 */
final class SagaEventProcessor {
  private static final Logger LOG = LoggerFactory.getLogger(SagaEventProcessor.class);
  private static final int MAX_LOGGED_EVENTS = 256;

  private final SagaBatch batch;
  private final String storeSecret;
  private final SagaMetrics metrics;
  private final StoredAuditLog audit;

  /**
   * Creates an instance.
   *
   * @param storeSecret the secret from which saga ids are derived
   */
  SagaEventProcessor(
      SagaBatch batch, String storeSecret, SagaMetrics metrics, StoredAuditLog audit) {
    this.batch = batch;
    this.storeSecret = storeSecret;
    this.metrics = metrics;
    this.audit = audit;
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

  void process(Message message) {
    SagaInputMessage input;
    try {
      input = SagaMessageParser.read(message.body(), message.systemFlag());
    } catch (IllegalArgumentException e) {
      skipEvent(message, String.valueOf(e.getMessage()));
      return;
    }
    switch (input) {
      case SagaInputMessage.Start start -> begin(message, start);
      case SagaInputMessage.Answer answer ->
          batch
              .saga(answer.token().sagaId())
              .filter(answer.token()::isOf)
              .ifPresentOrElse(
                  it -> reply(it, answer),
                  () -> skipEvent(message, "its token matches no saga of this broker"));
    }
  }

  private void reply(SagaInstance saga, SagaInputMessage.Answer answer) {
    if (answer.token().action() != StepAction.COMPOSE) {
      metrics.sharedSteps.replied(
          saga.stepName(answer.token().step()), answer.options(), batch.time.timerMs());
    }
    batch.add(batch.stateMachine(saga).answer(answer));
  }

  private void begin(Message message, SagaInputMessage.Start start) {
    String id = SagaDigests.sagaId(storeSecret, start.saga(), start.key());
    // The saga's secret is deterministic, so that services recognize their steps if a restored
    // store processes the start message again.
    String sagaSecret =
        SagaDigests.of(
            storeSecret, id, message.uniqueKey().orElse(""), Long.toString(message.bornTimeMs()));
    SagaStarter starter =
        new SagaStarter(start, StartProperties.of(message.propertiesText()), sagaSecret);
    batch.add(
        batch
            .saga(id)
            .map(it -> starter.startAgain(batch.stateMachine(it)))
            .orElseGet(() -> starter.start(id, batch.time)));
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

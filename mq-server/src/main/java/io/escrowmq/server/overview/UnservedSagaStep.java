package io.escrowmq.server.overview;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.sagas.SagaEntry;
import io.escrowmq.spi.protocol.sagas.SagaStatus;
import io.escrowmq.spi.protocol.sagas.StepState;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * A saga step for which sagas wait, but to which no service has ever subscribed, usually because
 * the step's name is misspelled. Consumer lag does not reveal this problem, because the step has no
 * consumer group yet.
 *
 * @param name the step's name, or the topic {@code SAGA-compose} if the saga waits for the
 *     application that defines it to supply a step's command
 * @param saga the oldest saga that waits for the step
 */
record UnservedSagaStep(String name, SagaEntry saga) {
  /**
   * Only this many of the oldest sagas are scanned for each status. That is enough, because stuck
   * sagas soon become the oldest.
   */
  private static final int MAX_SCANNED_SAGAS = 100;

  private static final Set<StepState> AWAITING_REPLY =
      Set.of(
          StepState.COMPOSING,
          StepState.DOING,
          StepState.SETTLING,
          StepState.CONFIRMING,
          StepState.UNDOING);

  /** Returns the text of the finding. */
  String description() {
    if (name.equals(composeTopic(saga))) {
      return ("Saga %s waits for a function with two parameters that no application has ever"
              + " served: declare the Saga as a bean, or call EscrowSagas.serve for it")
          .formatted(saga.saga());
    }
    return ("Saga %s waits for step %s, to which no service has ever subscribed: start the"
            + " service, or correct the name")
        .formatted(saga.saga(), name);
  }

  private static String composeTopic(SagaEntry saga) {
    return saga.saga() + "-compose";
  }

  /**
   * Returns the unserved steps of sagas that started before the given time, sorted by name. Blocks.
   */
  static List<UnservedSagaStep> of(BrokerServices broker, long beforeMs) {
    Map<String, UnservedSagaStep> pending = new TreeMap<>();
    for (SagaStatus status : List.of(SagaStatus.TURNING_BACK, SagaStatus.RUNNING)) {
      SagaDesk.Query oldest =
          new SagaDesk.Query(Set.of(status), "", "", MAX_SCANNED_SAGAS, Optional.empty());
      for (SagaEntry saga : broker.operations().sagaAdmin().list(oldest).entries()) {
        saga.steps().stream()
            .filter(step -> saga.startedAtMs() < beforeMs && AWAITING_REPLY.contains(step.state()))
            .map(step -> step.state() == StepState.COMPOSING ? composeTopic(saga) : step.name())
            .forEach(name -> pending.putIfAbsent(name, new UnservedSagaStep(name, saga)));
      }
    }
    if (pending.isEmpty()) {
      return List.of();
    }
    Set<String> groups = Set.copyOf(GroupLags.names(broker));
    return pending.values().stream()
        .filter(step -> !groups.contains(step.name()))
        .filter(step -> broker.operations().groups().progress().ofTopic(step.name()).isEmpty())
        .toList();
  }
}

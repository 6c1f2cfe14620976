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
 * A step for which sagas wait, and to which nobody has ever listened: mostly its name is misspelt.
 * No group is behind then, because there is none.
 *
 * @param saga the oldest one that waits for it
 */
record UnservedStep(String name, SagaEntry saga) {
  /** Of each status; sagas that hang are soon the oldest. */
  private static final int SAGAS_LOOKED_AT = 100;

  private static final Set<StepState> ASKED =
      Set.of(StepState.DOING, StepState.SETTLING, StepState.CONFIRMING, StepState.UNDOING);

  /** Those of sagas that began before a time, in name order; blocks. */
  static List<UnservedStep> of(BrokerServices broker, long beforeMs) {
    Map<String, UnservedStep> asked = new TreeMap<>();
    for (SagaStatus status : List.of(SagaStatus.TURNING_BACK, SagaStatus.RUNNING)) {
      SagaDesk.Query oldest =
          new SagaDesk.Query(Set.of(status), "", "", SAGAS_LOOKED_AT, Optional.empty());
      for (SagaEntry saga : broker.operations().sagaDesk().list(oldest).entries()) {
        saga.steps().stream()
            .filter(step -> saga.startedAtMs() < beforeMs && ASKED.contains(step.state()))
            .forEach(step -> asked.putIfAbsent(step.name(), new UnservedStep(step.name(), saga)));
      }
    }
    if (asked.isEmpty()) {
      return List.of();
    }
    Set<String> groups = Set.copyOf(GroupLags.names(broker));
    return asked.values().stream()
        .filter(step -> !groups.contains(step.name()))
        .filter(step -> broker.operations().groups().progress().ofTopic(step.name()).isEmpty())
        .toList();
  }
}

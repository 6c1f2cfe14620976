package io.escrowmq.server.overview;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.sagas.SagaEntry;
import io.escrowmq.spi.protocol.sagas.SagaStatus;
import io.escrowmq.spi.protocol.sagas.StepState;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A saga step for which sagas wait, but to which no service has ever subscribed, usually because
 * the step's name is misspelled. Consumer lag does not reveal this problem, because the step has no
 * consumer group yet.
 *
 * @param name the step's name, or the topic {@code SAGA-compose} if the saga waits for the
 *     application that defines it to supply a step's command
 * @param saga the oldest saga that waits for the step
 */
public record UnservedSagaStep(String name, SagaEntry saga) {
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
        awaitedTopics(saga, beforeMs)
            .forEach(name -> pending.putIfAbsent(name, new UnservedSagaStep(name, saga)));
      }
    }
    return unserved(broker, pending.keySet()).stream().map(pending::get).toList();
  }

  /**
   * Returns the names of one saga's unserved steps, except those whose topics are denied to the
   * caller. Blocks.
   */
  public static List<String> namesOf(BrokerServices broker, SagaEntry saga, long nowMs) {
    long beforeMs = nowMs - BrokerInspection.STALLED_AFTER.toMillis();
    return unserved(broker, awaitedTopics(saga, beforeMs).distinct().toList());
  }

  private static Stream<String> awaitedTopics(SagaEntry saga, long beforeMs) {
    return saga.steps().stream()
        .filter(step -> saga.startedAtMs() < beforeMs && AWAITING_REPLY.contains(step.state()))
        .map(step -> step.state() == StepState.COMPOSING ? composeTopic(saga) : step.name());
  }

  private static List<String> unserved(BrokerServices broker, Collection<String> topics) {
    List<String> unread = topics.stream().filter(topic -> hasNoReader(broker, topic)).toList();
    Set<String> groups = unread.isEmpty() ? Set.of() : Set.copyOf(GroupLags.names(broker));
    return unread.stream().filter(topic -> !groups.contains(topic)).toList();
  }

  private static boolean hasNoReader(BrokerServices broker, String topic) {
    try {
      return broker.operations().groups().progress().ofTopic(topic).isEmpty();
    } catch (BrokerException e) {
      if (e.code() == ErrorCode.NO_PERMISSION) {
        return false;
      }
      throw e;
    }
  }
}

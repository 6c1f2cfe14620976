package io.escrowmq.server.overview;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.sagas.SagaEntry;
import io.escrowmq.spi.protocol.sagas.SagaStatus;
import io.escrowmq.spi.protocol.sagas.StepState;
import io.escrowmq.spi.storage.QueueId;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A saga step for which sagas wait, but to which no service has ever subscribed, usually because
 * the step's name is misspelled. Consumer lag does not reveal this problem, because the step has no
 * consumer group yet.
 *
 * @param name the step's name, or the topic {@code SAGA-compose} if the saga waits for the
 *     application that defines it to supply a step's command
 * @param saga one of the oldest sagas that wait for the step
 */
public record UnservedSagaStep(String name, SagaEntry saga) {
  /**
   * Only this many of the oldest sagas are scanned for each status. Younger sagas are found through
   * their commands in topics that no group reads.
   */
  private static final int MAX_SCANNED_SAGAS = 100;

  private static final List<SagaStatus> SCANNED_STATUSES =
      List.of(SagaStatus.TURNING_BACK, SagaStatus.RUNNING);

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
    long unscannedSinceMs = Long.MAX_VALUE;
    for (SagaStatus status : SCANNED_STATUSES) {
      SagaDesk.Page oldest =
          broker
              .operations()
              .sagaAdmin()
              .list(
                  new SagaDesk.Query(Set.of(status), "", "", MAX_SCANNED_SAGAS, Optional.empty()));
      for (SagaEntry saga : oldest.entries()) {
        awaitedTopics(saga, beforeMs)
            .forEach(name -> pending.putIfAbsent(name, new UnservedSagaStep(name, saga)));
      }
      if (oldest.cursor().isPresent()) {
        unscannedSinceMs =
            Math.min(
                unscannedSinceMs,
                oldest.entries().isEmpty() ? 0 : oldest.entries().getLast().startedAtMs());
      }
    }
    long sinceMs = unscannedSinceMs;
    if (sinceMs < beforeMs) {
      topicsWithoutOffsets(broker)
          .forEach(topic ->
              pending.computeIfAbsent(
                  topic, _ -> findByCommand(broker, topic, sinceMs, beforeMs).orElse(null)));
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

  private static Stream<String> topicsWithoutOffsets(BrokerServices broker) {
    Set<String> read =
        broker.operations().groups().progress().all().values().stream()
            .flatMap(it -> it.keySet().stream())
            .map(QueueId::topic)
            .collect(Collectors.toSet());
    return broker.topics().list().stream()
        .map(TopicConfig::name)
        .filter(it -> !read.contains(it) && !MessageOrigin.isRetryOrDeadLetter(it));
  }

  private static Optional<UnservedSagaStep> findByCommand(
      BrokerServices broker, String topic, long sinceMs, long beforeMs) {
    Predicate<SagaEntry> waits =
        it ->
            SCANNED_STATUSES.contains(it.status())
                && awaitedTopics(it, beforeMs).anyMatch(topic::equals);
    return ArchiveFallback.orElse(
        () ->
            broker
                .operations()
                .sagaAdmin()
                .findByCommand(topic, sinceMs, waits)
                .map(it -> new UnservedSagaStep(topic, it)),
        _ -> Optional.empty());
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

package io.escrowmq.simulation.cluster;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.recovery.QuarantineDecision;
import io.escrowmq.broker.recovery.QuarantinedMessage;
import io.escrowmq.broker.recovery.QuarantinedMessage.Reason;
import io.escrowmq.broker.recovery.RecoveryEvents;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.simulation.threads.SimulatedProcess;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** An operator who releases or discards held messages. */
final class QuarantineOperator {
  private static final int MAX_MESSAGES = 1_000;
  private static final long POLL_INTERVAL_MS = 3_000;

  /** Longer than a broker takes to hold the messages of a restore. */
  private static final long MAX_WAIT_MS = 35_000;

  private final SimulatedCluster cluster;
  private final SimulatedProcess process;
  private final ClusterClient client;
  private final TransferLedger ledger;
  private final CreditMonitor credits;

  private record Selection(String event, List<QuarantinedMessage> messages) {}

  QuarantineOperator(SimulatedCluster cluster, TransferLedger ledger, CreditMonitor credits) {
    this.cluster = cluster;
    this.process = cluster.clients();
    this.client = new ClusterClient(cluster, "operator");
    this.ledger = ledger;
    this.credits = credits;
  }

  private static RecoveryEvents eventsOf(MessageBroker broker) {
    return broker.recovery().events();
  }

  static List<QuarantinedMessage> heldIn(RecoveryEvents recovery, String event) {
    return recovery.held(event, "", MAX_MESSAGES).messages().stream()
        .map(RecoveryEvents.ListedHold::message)
        .toList();
  }

  /** Waits for an event with held messages, and decides on some of them, or on all. */
  void decide(QuarantineDecision.Action action, RestoreStep step) {
    int limit = step.subject() % 2 == 0 ? MAX_MESSAGES : step.amount();
    long deadlineMs = process.steadyMs() + MAX_WAIT_MS;
    Optional<Selection> found = Optional.empty();
    while (found.isEmpty() && process.steadyMs() < deadlineMs) {
      process.sleepMs(POLL_INTERVAL_MS);
      found = select(it -> it != Reason.KEY_ORDER, limit);
    }
    found.ifPresent(it -> decide(action, it));
  }

  /** Releases the messages that wait for a sender. */
  void releaseUnconfirmed() {
    select(Reason.SENDER_UNKNOWN::equals, MAX_MESSAGES)
        .ifPresent(it -> decide(QuarantineDecision.Action.RELEASE, it));
  }

  private Optional<Selection> select(Predicate<Reason> reasons, int limit) {
    return client
        .attempt(cluster.anyShard(), it -> select(eventsOf(it), reasons, limit))
        .flatMap(it -> it);
  }

  private static Optional<Selection> select(
      RecoveryEvents recovery, Predicate<Reason> reasons, int limit) {
    return recovery.list().stream()
        .map(event ->
            new Selection(
                event.id(),
                heldIn(recovery, event.id()).stream()
                    .filter(it -> reasons.test(it.reason()))
                    .sorted(Comparator.comparing(QuarantinedMessage::messageId))
                    .limit(limit)
                    .toList()))
        .filter(it -> !it.messages().isEmpty())
        .findFirst();
  }

  private void decide(QuarantineDecision.Action action, Selection selection) {
    List<QuarantinedMessage> messages = selection.messages();
    Set<String> ids =
        messages.stream().map(QuarantinedMessage::messageId).collect(Collectors.toSet());
    QuarantineDecision decision =
        new QuarantineDecision(
            action, Optional.empty(), Optional.empty(), ids, OptionalLong.of(messages.size()));
    List<Credit> decided = messages.stream().map(it -> ledger.creditOf(it.messageId())).toList();
    // A request without a response may have taken effect.
    decided.forEach(it -> credits.onDeciding(action, it));
    cluster.record("deciding", action + " " + decided);
    long requestedAtMs = process.nowMs();
    client
        .attempt(0, it -> eventsOf(it).decide(selection.event(), decision))
        .ifPresent(count -> {
          Invariant.RECOVERY_EVENT.require(
              count == messages.size(), "a decision has counted %s of %s", count, decided);
          cluster.record(action.name(), decided);
          messages.forEach(it ->
              credits.onDecided(
                  action, ledger.creditOf(it.messageId()), it.stamp(), requestedAtMs));
        });
  }
}

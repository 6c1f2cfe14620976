package io.escrowmq.broker.recovery;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * One rewind or copy, combined from the reports of all shards. Times are milliseconds since the
 * epoch.
 *
 * @param reports the reports, in the order in which they were noticed; at least one
 * @param lostHere the messages that the reading shard's engine knows to be lost in this event
 * @param resentHere the part of {@link RepairKind#MESSAGES_RESENT} that the reading shard has lost
 * @param unrepaired the first {@link #MAX_PERIODS} of {@code unrepairedPeriods}
 * @param lastClosure the latest closure, which later losses may have overridden
 */
public record RecoveryEvent(
    List<RecoveryReport> reports,
    Map<RepairKind, Long> repaired,
    long lostHere,
    long resentHere,
    List<UnrepairedPeriod> unrepaired,
    long unrepairedPeriods,
    long unresolvedMessages,
    Replays replays,
    Optional<Closure> lastClosure) {

  static final int MAX_PERIODS = 200;

  /** The progress of a recovery event. */
  public enum State {
    /** No work for a person is known, but a loss is possible; or a copy was refused. */
    DETECTED,
    /** The repair is complete, and has proved that nothing is lost. */
    REPAIRED,
    /** A person must decide on messages or reconcile periods, and then close the event. */
    NEEDS_ATTENTION,
    /** An operator has closed the event. */
    CLOSED
  }

  /** The knowledge about the difference that remains between the stores. */
  public enum Loss {
    /** There is no difference. */
    NONE,
    /** The difference is exactly the listed and the quarantined messages. */
    MESSAGES,
    /** Beyond any listed messages, the difference in the event's period is unknown. */
    UNKNOWN
  }

  /**
   * The state of the groups that read messages again, or that quarantine messages.
   *
   * @param decided the messages on which operators have decided in this event
   * @param unchecked the messages that were replayed or decided on without knowledge of their
   *     senders' transactions
   */
  public record Replays(
      Map<QuarantinedMessage.Reason, Long> held,
      Map<QuarantineDecision.Action, Long> decided,
      long unchecked,
      boolean running) {}

  /** An operator's confirmation that the given numbers of periods and messages are reconciled. */
  public record Closure(
      String event, long atMs, String user, String reason, long periods, long messages) {}

  public String id() {
    return reports.getFirst().id().text();
  }

  public RecoveryKind kind() {
    return reports.getFirst().kind();
  }

  public String subject() {
    return reports.getFirst().subject();
  }

  /** Returns the subject as operators know it. */
  public String subjectName() {
    return reports.stream()
        .map(RecoveryReport::name)
        .filter(it -> !it.isEmpty())
        .findFirst()
        .orElse(subject());
  }

  public long noticedAtMs() {
    return reports.getFirst().noticedAtMs();
  }

  /** Returns the start of the lost period, or 0 if no report knows it. */
  public long fromMs() {
    return reports.stream().mapToLong(RecoveryReport::fromMs).filter(it -> it > 0).min().orElse(0);
  }

  public long toMs() {
    return reports.stream().mapToLong(RecoveryReport::toMs).max().orElseThrow();
  }

  public Map<QuarantinedMessage.Reason, Long> held() {
    return replays.held();
  }

  public long heldMessages() {
    return held().values().stream().mapToLong(Long::longValue).sum();
  }

  public long uncheckedMessages() {
    return replays.unchecked();
  }

  public boolean replaying() {
    return replays.running();
  }

  /**
   * Returns the closure, unless further losses were reported after it, or messages are quarantined.
   */
  public Optional<Closure> closure() {
    return lastClosure.filter(it ->
        unrepairedPeriods <= it.periods()
            && unresolvedMessages <= it.messages()
            && held().isEmpty());
  }

  /** Producers without an outbox leave no trace, so the loss of a broker's store is never known. */
  public Loss loss() {
    if (kind() == RecoveryKind.BROKER_REWOUND
        || unrepairedPeriods > 0
        || replaying()
        || uncheckedMessages() > 0
        || held().containsKey(QuarantinedMessage.Reason.SENDER_UNKNOWN)) {
      return Loss.UNKNOWN;
    }
    return unresolvedMessages > 0 || !held().isEmpty() ? Loss.MESSAGES : Loss.NONE;
  }

  public State state() {
    if (closure().isPresent()) {
      return State.CLOSED;
    }
    if (unrepairedPeriods > 0 || unresolvedMessages > 0 || !held().isEmpty()) {
      return State.NEEDS_ATTENTION;
    }
    return loss() == Loss.NONE && kind() != RecoveryKind.COPY_REFUSED
        ? State.REPAIRED
        : State.DETECTED;
  }

  /** Whether the event needs no person, and was last reported or closed before the given time. */
  public boolean isSettledBefore(long timeMs) {
    return state() != State.NEEDS_ATTENTION
        && reports.getLast().noticedAtMs() < timeMs
        && lastClosure.map(it -> it.atMs() < timeMs).orElse(true);
  }
}

package io.escrowmq.broker.recovery;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * One rewind or copy, combined from the reports of all shards. Times are milliseconds since the
 * epoch.
 *
 * @param reports the reports, in the order in which they were noticed; at least one
 * @param unrepaired the first {@link #MAX_PERIODS} of {@code unrepairedPeriods}
 * @param lastClosure the latest closure, which later losses may have overridden
 */
public record RecoveryEvent(
    List<RecoveryReport> reports,
    Map<RepairKind, Long> repaired,
    List<UnrepairedPeriod> unrepaired,
    long unrepairedPeriods,
    long unresolvedMessages,
    Optional<Closure> lastClosure) {

  static final int MAX_PERIODS = 200;

  /** The progress of a recovery event. */
  public enum State {
    /** A copy was refused, or the broker's store went back and no relay has sent anything again. */
    DETECTED,
    /** All known losses are repaired. */
    REPAIRED,
    /** A person must reconcile messages or periods, and then close the event. */
    NEEDS_ATTENTION,
    /** An operator has closed the event. */
    CLOSED
  }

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

  /** Returns the closure, unless further losses were reported after it. */
  public Optional<Closure> closure() {
    return lastClosure.filter(
        it -> unrepairedPeriods <= it.periods() && unresolvedMessages <= it.messages());
  }

  public State state() {
    if (closure().isPresent()) {
      return State.CLOSED;
    }
    if (unrepairedPeriods > 0 || unresolvedMessages > 0) {
      return State.NEEDS_ATTENTION;
    }
    return switch (kind()) {
      case BROKER_REWOUND ->
          repaired.containsKey(RepairKind.MESSAGES_RESENT) ? State.REPAIRED : State.DETECTED;
      case RECEIVER_REWOUND, SENDER_REWOUND -> State.REPAIRED;
      case COPY_REFUSED -> State.DETECTED;
    };
  }

  /** Whether the event needs no person, and was last reported or closed before the given time. */
  public boolean isSettledBefore(long timeMs) {
    return state() != State.NEEDS_ATTENTION
        && reports.getLast().noticedAtMs() < timeMs
        && lastClosure.map(it -> it.atMs() < timeMs).orElse(true);
  }
}

package io.escrowmq.saga.coordinator;

import io.escrowmq.spi.protocol.sagas.StepState;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;

/** A step of a saga, as far as it has come. Only a {@link Turn} changes it. */
final class Step {
  private static final long PARKED_AFTER_MS = Duration.ofDays(3).toMillis();

  final int number;
  final StepPlan plan;
  final Set<Mark> marks = EnumSet.noneOf(Mark.class);
  StepState state;

  /** When it was first asked what it is asked now; composing counts as part of doing. */
  long sinceMs;

  /** When that is sent again. */
  long sendAtMs;

  int failures;

  /** The names are stored. */
  enum Mark {
    /** It failed and was not sent since: further failures are repetitions. */
    RESTING,
    PARKED,
    /** Its service has said "done". */
    ANSWERED,
    WANTS_CONFIRMATION,
    /** An operator has answered for it. */
    BY_HAND,
    /** A conflict about it is on record. */
    CONTRADICTED
  }

  Step(int number, StepPlan plan, StepState state) {
    this.number = number;
    this.plan = plan;
    this.state = state;
  }

  String name() {
    return plan.name();
  }

  boolean has(Mark mark) {
    return marks.contains(mark);
  }

  /** Whether it waits for an answer. */
  boolean isAsked() {
    return Action.during(state).isPresent();
  }

  /** Whether "done" or "refused" is what it waits for. */
  boolean isUndecided() {
    return state == StepState.DOING || state == StepState.SETTLING;
  }

  boolean mayRefuse() {
    return plan.place() != StepPlan.Place.AFTER_PIVOT;
  }

  boolean hasTimeLimit() {
    return mayRefuse() && (state == StepState.COMPOSING || state == StepState.DOING);
  }

  /** When its time is over, or it is parked. */
  long patienceEndsMs() {
    return sinceMs + (hasTimeLimit() ? plan.withinMs() : PARKED_AFTER_MS);
  }

  /** When something happens to it without an answer. */
  long dueMs() {
    return isAsked() && !has(Mark.PARKED) ? Math.min(sendAtMs, patienceEndsMs()) : Saga.NEVER;
  }

  /** Goes on to another state, in which nothing has failed. */
  void become(StepState next) {
    state = next;
    failures = 0;
    marks.remove(Mark.RESTING);
    marks.remove(Mark.PARKED);
  }
}

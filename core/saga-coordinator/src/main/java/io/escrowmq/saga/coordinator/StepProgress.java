package io.escrowmq.saga.coordinator;

import io.escrowmq.spi.protocol.sagas.StepState;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;

/** The current state of one step of a saga. Only a {@link SagaStateMachine} changes it. */
final class StepProgress {
  private static final long PARKED_AFTER_MS = Duration.ofDays(3).toMillis();

  final int number;
  final StepPlan plan;
  final Set<Mark> marks = EnumSet.noneOf(Mark.class);
  StepState state;

  /** When the step's current action was first requested. Composing counts as part of doing. */
  long sinceMs;

  /** When the current command is sent again. */
  long sendAtMs;

  int failures;

  /** The flags of a step. The names are stored, and must not change. */
  enum Mark {
    /**
     * The step has failed and is backing off before a resend, so further failure replies are
     * duplicates.
     */
    RESTING,
    PARKED,
    /** The step's service has replied "done". */
    ANSWERED,
    WANTS_CONFIRMATION,
    /** An operator has replied for the step. */
    BY_HAND,
    /** A conflict has been recorded for the step. */
    CONTRADICTED
  }

  StepProgress(int number, StepPlan plan, StepState state) {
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

  /** Whether the step waits for a reply. */
  boolean isPending() {
    return StepAction.pendingIn(state).isPresent();
  }

  /** Whether the step waits for "done" or "refused". */
  boolean isUndecided() {
    return state == StepState.DOING || state == StepState.SETTLING;
  }

  boolean mayRefuse() {
    return plan.place() != StepPlan.Place.AFTER_PIVOT;
  }

  boolean hasTimeLimit() {
    return mayRefuse() && (state == StepState.COMPOSING || state == StepState.DOING);
  }

  /**
   * Returns the time at which the step's time limit expires or, without a limit, at which the step
   * is parked.
   */
  long deadlineMs() {
    return sinceMs + (hasTimeLimit() ? plan.withinMs() : PARKED_AFTER_MS);
  }

  /** Returns the time of the step's next timer action if no reply arrives. */
  long dueMs() {
    return isPending() && !has(Mark.PARKED) ? Math.min(sendAtMs, deadlineMs()) : SagaInstance.NEVER;
  }

  /** Moves to another state and resets the failures. */
  void transitionTo(StepState next) {
    state = next;
    failures = 0;
    marks.remove(Mark.RESTING);
    marks.remove(Mark.PARKED);
  }
}

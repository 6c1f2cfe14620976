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

  /**
   * When the step's current action was first requested. The time for composing the command counts
   * toward the step's time limit.
   */
  long sinceMs;

  /** When the current command is sent again. */
  long sendAtMs;

  int failures;

  /**
   * Whether the start message explicitly set a time limit that equals the default. Unlike the
   * default, an explicit limit is not extended when the service announces a later reply.
   */
  boolean limitIsExplicit;

  /**
   * Whether the step's recheck has been requested since the saga's last rewind. Before the step has
   * a command, whether the {@link FirstCommandGuard} has asked an operator.
   */
  boolean rechecked;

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
    CONTRADICTED,
    /** The step's service has announced a later reply, so the command is not sent again. */
    PENDING,
    /**
     * The service has announced a later reply at least once, so the maximum time limit replaces the
     * step's default limit.
     */
    EXTENDED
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

  /**
   * Whether a done step's command is repeated after a rewind, because the step may have been undone
   * in the lost period.
   */
  boolean isRechecking() {
    return state == StepState.SETTLING && has(Mark.ANSWERED);
  }

  boolean needsRecheck() {
    return state == StepState.DONE
        && plan.place() == StepPlan.Place.BEFORE_PIVOT
        && has(Mark.ANSWERED)
        && !rechecked;
  }

  boolean mayRefuse() {
    return plan.place() != StepPlan.Place.AFTER_PIVOT;
  }

  boolean isRunningPivot() {
    return plan.place() == StepPlan.Place.PIVOT && state == StepState.DOING;
  }

  boolean hasTimeLimit() {
    return mayRefuse() && (state == StepState.COMPOSING || state == StepState.DOING);
  }

  /**
   * Returns the time at which the step's time limit expires or, without a limit, at which the step
   * is parked.
   */
  long deadlineMs() {
    if (hasTimeLimit()) {
      return sinceMs + limitMs();
    }
    // An announced later reply prevents parking only in the state DOING. A pivot that got a settle
    // command is still parked, so that operators notice the wait.
    return has(Mark.PENDING) && state == StepState.DOING
        ? SagaInstance.NEVER
        : sinceMs + PARKED_AFTER_MS;
  }

  long limitMs() {
    return has(Mark.EXTENDED) ? SagaMessageParser.MAX_WITHIN_MS : plan.withinMs();
  }

  /** Returns the number of the current command's attempt, from 1. */
  int attempt() {
    return failures + 1;
  }

  /** Records that the service will reply later. */
  void beginPending() {
    marks.add(Mark.PENDING);
    marks.remove(Mark.PARKED);
    sendAtMs = SagaInstance.NEVER;
    if (plan.withinMs() == SagaMessageParser.DEFAULT_WITHIN_MS && !limitIsExplicit) {
      marks.add(Mark.EXTENDED);
    }
  }

  /**
   * Ends the wait that {@code beginPending} began. For a step without a time limit, restarts the
   * period after which the step is parked.
   */
  void endPending(long timerMs) {
    if (marks.remove(Mark.PENDING) && !hasTimeLimit()) {
      sinceMs = timerMs;
    }
  }

  /**
   * Returns the time at which the command is resent, or the step expires or is parked, if no reply
   * arrives.
   */
  long dueMs() {
    return isPending() && !has(Mark.PARKED) ? Math.min(sendAtMs, deadlineMs()) : SagaInstance.NEVER;
  }

  /** Moves to another state and resets the failures. */
  void transitionTo(StepState next) {
    state = next;
    failures = 0;
    marks.remove(Mark.RESTING);
    marks.remove(Mark.PENDING);
    marks.remove(Mark.PARKED);
  }
}

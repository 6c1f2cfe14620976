package io.escrowmq.saga.coordinator;

import io.escrowmq.spi.protocol.sagas.StepState;
import java.util.List;

/**
 * Parks a restored saga before its first command, if that command is composed. The saga may have
 * been undone in the lost period before any service had a row for it, so only the application knows
 * that end.
 */
record FirstCommandGuard(SagaStateMachine stateMachine) {

  private static final String REASON =
      "the saga may have been undone while its first command was composed, before the store went"
          + " back, and no service would have a row for it. Turn back if its application has learned"
          + " that it is undone, and otherwise retry";

  /**
   * Returns whether a step may use its composed command, and otherwise parks the step. Only an
   * operator's retry removes the mark {@code PARKED} from a step that stays {@code COMPOSING}.
   */
  boolean admits(StepProgress step) {
    List<StepProgress> steps = stateMachine.saga.steps;
    if (!stateMachine.saga.isRestored()
        || !step.mayRefuse()
        || steps.stream().anyMatch(FirstCommandGuard::hasSentCommand)
        || steps.stream().anyMatch(it -> it.rechecked && !it.has(StepProgress.Mark.PARKED))) {
      return true;
    }
    if (!step.rechecked) {
      step.rechecked = true;
      // A step that is parked for its timeout must show this reason too.
      step.marks.remove(StepProgress.Mark.PARKED);
      stateMachine.park(step, REASON);
    }
    return false;
  }

  private static boolean hasSentCommand(StepProgress step) {
    return step.state != StepState.WAITING
        && step.state != StepState.COMPOSING
        && step.state != StepState.LEFT_OUT;
  }
}

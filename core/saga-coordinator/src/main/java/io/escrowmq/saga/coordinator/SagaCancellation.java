package io.escrowmq.saga.coordinator;

import io.escrowmq.spi.protocol.sagas.SagaDesk.Cancellation;
import io.escrowmq.spi.protocol.sagas.SagaDetails;

/** Applies an application's request to cancel a saga. A repeated request changes nothing. */
public record SagaCancellation(SagaStateMachine stateMachine) {
  private static final int MAX_REASON_LENGTH = 500;

  /** The response to the application, and the effects that must be written before it is sent. */
  public record Result(Cancellation cancellation, SagaStateMachine.Effects effects) {}

  /**
   * Validates a reason.
   *
   * @throws IllegalArgumentException if the reason is blank or too long
   */
  public static void checkReason(String reason) {
    if (reason.isBlank() || reason.length() > MAX_REASON_LENGTH) {
      throw new IllegalArgumentException(
          "the reason of a cancellation must have 1 to " + MAX_REASON_LENGTH + " characters");
    }
  }

  /** Cancels the saga if the saga can still be compensated. */
  public Result execute(String reason) {
    Cancellation cancellation =
        switch (stateMachine.saga.phase) {
          case DOING -> cancel(stateMachine.saga.pendingSteps().getFirst(), reason);
          case UNDOING, UNDONE -> Cancellation.ACCEPTED;
          case CONFIRMING, COMPLETE -> Cancellation.TOO_LATE;
        };
    return new Result(cancellation, stateMachine.finish());
  }

  private Cancellation cancel(StepProgress current, String reason) {
    if (!current.mayRefuse() || stateMachine.saga.hasPassedPivot()) {
      return Cancellation.TOO_LATE;
    }
    if (!stateMachine.saga.isCancelled()) {
      stateMachine.saga.cancelReason = reason;
      stateMachine.saga.recordCause(UndoCause.CANCELLED);
      stateMachine.note(SagaDetails.Event.CANCELLED, current.name(), reason);
      if (current.hasTimeLimit() && !current.has(StepProgress.Mark.PARKED)) {
        stateMachine.giveUpOrPark(
            current, UndoCause.CANCELLED, UndoCause.CANCELLATION_PREFIX + reason);
      }
    }
    return stateMachine.saga.phase == SagaInstance.Phase.DOING
        ? Cancellation.UNDECIDED
        : Cancellation.ACCEPTED;
  }


}

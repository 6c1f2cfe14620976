package io.escrowmq.saga.coordinator;

import io.escrowmq.spi.protocol.sagas.StepState;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.Function;

/**
 * The saga's record of a command that needs no further reply. A service without checkpoints has no
 * other record after a restore of its database. The names are sent to clients.
 */
public enum CommandOutcome {
  /** The command must take effect, but the server does not resend it after a failure. */
  DONE,
  /** The step was refused or answered by an operator, so the command must not take effect. */
  SKIP,
  /** The store does not have the saga. */
  UNKNOWN;

  /**
   * Returns empty for an unanswered command, and for any other message.
   *
   * @param sagas finds a saga by its id
   */
  public static Optional<CommandOutcome> of(
      ByteBuffer body, Function<String, Optional<SagaInstance>> sagas) {
    return SagaMessages.tokenOf(body)
        .filter(token -> token.action() != StepAction.COMPOSE)
        .flatMap(token ->
            sagas
                .apply(token.sagaId())
                .filter(token::isOf)
                .map(saga -> of(saga.steps.get(token.step()), token.action()))
                .orElse(Optional.of(UNKNOWN)));
  }

  private static Optional<CommandOutcome> of(StepProgress step, StepAction action) {
    if (step.state == action.pendingState) {
      return Optional.empty();
    }
    boolean followUp = action == StepAction.UNDO || action == StepAction.CONFIRM;
    if (!followUp && step.has(StepProgress.Mark.ANSWERED)) {
      return Optional.of(DONE);
    }
    if (step.state == StepState.REFUSED || step.has(StepProgress.Mark.BY_HAND)) {
      return Optional.of(SKIP);
    }
    // A "do" that has timed out is followed by an undo or a settle command.
    return followUp ? Optional.of(DONE) : Optional.empty();
  }
}

package io.escrowmq.saga.coordinator;

import io.escrowmq.spi.protocol.sagas.SagaDetails;
import io.escrowmq.spi.protocol.sagas.StepState;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.Function;

/** The handling of a command that a service reads again after its database was restored. */
public enum CommandReplay {
  /** The service repeats the command, unless its database still has the step's row. */
  DELIVER,
  /** The step was refused, so it must not take effect. */
  SKIP,
  /**
   * The saga is deleted, or the step was answered later or by an operator, which no command
   * repeats.
   */
  REPORT;

  /**
   * Decides on a message. Every message that is not a command is delivered.
   *
   * @param sagas finds a saga by its id
   */
  public static CommandReplay of(ByteBuffer body, Function<String, Optional<SagaInstance>> sagas) {
    return SagaMessages.tokenOf(body)
        .map(token ->
            sagas
                .apply(token.sagaId())
                .filter(token::isOf)
                .map(saga -> of(saga, token))
                .orElse(REPORT))
        .orElse(DELIVER);
  }

  private static CommandReplay of(SagaInstance saga, CommandToken token) {
    StepProgress step = saga.steps.get(token.step());
    if (step.state == token.action().pendingState || step.isUndecided()) {
      return DELIVER;
    }
    if (step.has(StepProgress.Mark.BY_HAND)
        || saga.notes.stream()
            .anyMatch(
                it -> it.event() == SagaDetails.Event.PENDING && it.step().equals(step.name()))) {
      return REPORT;
    }
    return step.state == StepState.REFUSED ? SKIP : DELIVER;
  }
}

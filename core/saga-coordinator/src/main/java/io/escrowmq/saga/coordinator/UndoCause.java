package io.escrowmq.saga.coordinator;

import io.escrowmq.spi.protocol.sagas.SagaDetails;
import io.escrowmq.spi.protocol.sagas.StepState;
import java.util.Optional;

/**
 * The event that makes a saga turn back; the first one counts. The names are stored and sent to
 * applications, and must not change.
 */
enum UndoCause {
  REFUSED,
  TIMED_OUT,
  /** By an application or an operator. */
  CANCELLED;

  static final String TIMEOUT_REASON = "not done within its time limit";
  static final String CANCELLATION_PREFIX = "cancelled: ";
  static final String OPERATOR_PREFIX = "turned back by an operator: ";

  /** Derives the cause for a row of a release before 2.0, which has only notes and a reason. */
  static Optional<UndoCause> ofEarlierRelease(SagaInstance saga) {
    boolean turnedBack =
        saga.phase == SagaInstance.Phase.UNDOING || saga.phase == SagaInstance.Phase.UNDONE;
    if (!turnedBack
        && saga.steps.stream()
            .noneMatch(it -> it.state == StepState.SETTLING && !it.isRechecking())) {
      return Optional.empty();
    }
    return saga.notes.stream()
        .flatMap(note -> of(note).stream())
        .findFirst()
        .or(() -> Optional.of(turnedBack ? ofReason(saga.undo.reason) : TIMED_OUT));
  }

  private static Optional<UndoCause> of(SagaDetails.Note note) {
    return switch (note.event()) {
      case CANCELLED -> Optional.of(CANCELLED);
      case BY_HAND -> Optional.of(CANCELLED).filter(_ -> note.text().startsWith("turn back by "));
      case EXPIRED -> Optional.of(TIMED_OUT);
      case REFUSED -> Optional.of(REFUSED);
      default -> Optional.empty();
    };
  }

  private static UndoCause ofReason(String reason) {
    if (reason.startsWith(CANCELLATION_PREFIX) || reason.startsWith(OPERATOR_PREFIX)) {
      return CANCELLED;
    }
    return reason.equals(TIMEOUT_REASON) ? TIMED_OUT : REFUSED;
  }
}

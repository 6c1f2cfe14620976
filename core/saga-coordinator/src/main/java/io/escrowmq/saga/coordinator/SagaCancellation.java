package io.escrowmq.saga.coordinator;

import io.escrowmq.spi.protocol.sagas.SagaDesk.Cancellation;
import io.escrowmq.spi.protocol.sagas.SagaDetails;
import java.util.List;
import java.util.Optional;

/** Applies an application's request to cancel a saga. A repeated request changes nothing. */
public record SagaCancellation(SagaStateMachine stateMachine) {
  private static final int MAX_REASON_LENGTH = 500;

  /** The bound of the requests that wait for a start, of which each sender has one. */
  private static final int MAX_EARLY_REQUESTS = 16;

  /**
   * A request in a message.
   *
   * @param sender the text by which the broker checks the sender's permissions; may be empty
   */
  public record Request(String sender, String reason) {}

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

  /**
   * Keeps a request whose saga has not started, in a row that expires like that of an ended saga.
   *
   * @param earlier the requests that are kept already
   */
  public static SagaStateMachine.Effects keepUntilStart(
      String id,
      SagaInputMessage.Cancel message,
      String sender,
      List<Request> earlier,
      SagaTime time) {
    SagaInstance kept =
        new SagaInstance(
            new SagaInstance.Origin(id, message.saga(), message.key(), "", "", time.wallMs()),
            List.of());
    kept.phase = SagaInstance.Phase.UNDONE;
    kept.endedAtMs = Math.max(time.wallMs(), time.storeMs());
    kept.undo.reason = "cancelled before its start, which has not arrived";
    kept.undo.cause = UndoCause.CANCELLED;
    kept.undo.earlyCancellations.addAll(earlier);
    if (earlier.stream().noneMatch(it -> it.sender().equals(sender))) {
      if (earlier.size() == MAX_EARLY_REQUESTS) {
        kept.undo.earlyCancellations.removeFirst();
      }
      kept.undo.earlyCancellations.add(new Request(sender, message.reason()));
    }
    SagaStateMachine stateMachine = new SagaStateMachine(kept, _ -> Optional.empty(), time);
    stateMachine.note(SagaDetails.Event.CANCELLED, "", "");
    return stateMachine.finish();
  }

  /** Records that a request has no effect, because its sender lacks a permission. */
  public SagaStateMachine.Effects deny(String refusal) {
    stateMachine.conflict("", "a cancellation was ignored: " + refusal);
    return stateMachine.finish();
  }

  void record(String step, String reason) {
    stateMachine.saga.undo.cancelReason = reason;
    stateMachine.saga.undo.recordCause(UndoCause.CANCELLED);
    stateMachine.note(SagaDetails.Event.CANCELLED, step, reason);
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
    if (!stateMachine.saga.undo.isCancelled()) {
      record(current.name(), reason);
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

package io.escrowmq.saga;

import io.escrowmq.inbox.Fence;
import io.escrowmq.tables.internal.WorkTransaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Calls the functions of a step, with their arguments read from JSON. Thread-safe. */
record StepFunctions<C, A>(Step<C, A> step, PayloadCodec payloadCodec) {

  /**
   * Executes the step.
   *
   * @return the row to store: {@link Fence.State#DONE} or {@link Fence.State#PENDING}
   */
  Fence.Row run(StepAttempt attempt, @Nullable Connection connection) throws Exception {
    JsonMembers command = attempt.command();
    if (!step.canBeUndone() && command.text("place").equals("before-pivot")) {
      throw new StepRefused(
          "step "
              + step.name()
              + " cannot be undone: make it the pivot, or place it after the pivot");
    }
    C order = commandOf(command);
    StepCall call = new StepCall(command, guard(connection), false, false);
    Optional<A> answer =
        attempt.call(
            step.retryPolicy(),
            connection,
            () -> Optional.ofNullable(step.definition().work().on(order, call)));
    Fence.Confirmation confirmation =
        step.wantsConfirmation() ? Fence.Confirmation.WANTED : Fence.Confirmation.NOT_WANTED;
    if (!call.isAnsweredLater()) {
      return new Fence.Row(Fence.State.DONE, write(answer.orElse(null), false), confirmation);
    }
    requireAbleToWait(command, answer.isPresent());
    return new Fence.Row(
        Fence.State.PENDING, PendingAnswers.replyAddress(command, attempt.broker()), confirmation);
  }

  private void requireAbleToWait(JsonMembers command, boolean hasAnswered) {
    if (hasAnswered) {
      throw new IllegalStateException(
          "step " + step.name() + " called answerLater() and also returned an answer: return null");
    }
    if (!step.canBeUndone() && !command.text("place").equals("after-pivot")) {
      throw new IllegalStateException(
          "step "
              + step.name()
              + " is answered later, so it needs an undo even as the pivot: its writes are"
              + " committed before it can be refused");
    }
  }

  /**
   * Serializes the answer given to a step that called {@code answerLater}, after verifying that it
   * fits the step's answer type.
   */
  String writeLaterAnswer(@Nullable Object answer) {
    boolean typed = step.definition().answer() instanceof Class<?> type && type.isInstance(answer);
    return write(answer, !typed);
  }

  /**
   * Serializes an answer. If the undo or the confirmation uses the answer, or {@code
   * alwaysReadBack} is set, the answer is also deserialized, so that an unreadable answer fails
   * before the commit.
   */
  private String write(@Nullable Object answer, boolean alwaysReadBack) {
    String json = payloadCodec.write("the answer of " + step.name(), answer);
    if (alwaysReadBack
        || Stream.concat(step.undoFunction().stream(), step.confirmFunction().stream())
            .anyMatch(it -> it.arguments() == Step.Arguments.COMMAND_AND_ANSWER)) {
      answerOf(json);
    }
    return json;
  }

  /**
   * Calls the step's undo function if {@code undoing} is true, and its confirm function otherwise.
   * {@code row} is the step's current state.
   */
  void followUp(
      StepAttempt attempt, boolean undoing, Fence.Row row, @Nullable Connection connection)
      throws Exception {
    Step.FollowUp<C, A> function =
        (undoing ? step.undoFunction() : step.confirmFunction())
            .orElseThrow(() ->
                new IllegalStateException(
                    "this instance has no %s function for step %s, but the saga needs one: run"
                            .formatted(undoing ? "undo" : "confirm", step.name())
                        + " a version of the service that has it"));
    boolean committed = isCommitted(row);
    boolean reserved = committed && wantsConfirmation(row);
    if (committed && undoing) {
      requireSameKind(reserved);
    }
    Step.Arguments arguments = function.arguments();
    C order =
        arguments == Step.Arguments.NONE ? UncheckedCasts.cast(null) : commandOf(attempt.command());
    A answer =
        arguments == Step.Arguments.COMMAND_AND_ANSWER && row.state() == Fence.State.DONE
            ? answerOf(row.answer())
            : null;
    StepCall call = new StepCall(attempt.command(), guard(connection), committed, reserved);
    attempt.call(
        step.retryPolicy(),
        connection,
        () -> {
          function.work().on(order, answer, call);
          return call;
        });
  }

  private static @Nullable Connection guard(@Nullable Connection connection) throws SQLException {
    return connection == null ? null : WorkTransaction.guard(connection);
  }

  private static boolean isCommitted(Fence.Row row) {
    return row.state() == Fence.State.DONE
        || row.state() == Fence.State.PENDING
        || row.state() == Fence.State.DECLINED;
  }

  /**
   * Throws if this version of the step has a confirmation and the version that executed the step
   * had none, or the reverse, unless the undo handles both cases. For example, an undo that refunds
   * a payment must not be applied to a reservation.
   */
  private void requireSameKind(boolean reserved) {
    if (reserved != step.wantsConfirmation() && !step.undoesAcrossVersions()) {
      throw new IllegalStateException(
          ("step %s was executed by a version %s a confirmation, so this version's undo may not"
                  + " fit: run the other version, or let the undo check StepCall.reserved() and declare"
                  + " that with @Undo(acrossVersions = true) or Step.undoAcrossVersions()")
              .formatted(step.name(), reserved ? "with" : "without"));
    }
  }

  /**
   * Whether the row's step must be confirmed. If the row does not record this, as in rows written
   * by an earlier release, the step's current definition decides.
   */
  boolean wantsConfirmation(Fence.Row row) {
    return switch (row.confirmation()) {
      case WANTED -> true;
      case NOT_WANTED -> false;
      case UNKNOWN -> step.wantsConfirmation();
    };
  }

  C commandOf(JsonMembers command) {
    return UncheckedCasts.cast(
        payloadCodec.read(
            "the command of " + step.name(), command.json("command"), step.definition().command()));
  }

  private A answerOf(String json) {
    return UncheckedCasts.cast(
        payloadCodec.read("the answer of " + step.name(), json, step.definition().answer()));
  }
}

package io.escrowmq.saga;

import java.sql.Connection;
import org.jspecify.annotations.Nullable;

/** The context of a call to a step's function. Valid only during the call. */
public final class StepCall {
  private final JsonMembers command;
  private final @Nullable Connection connection;
  private final boolean committed;
  private final boolean reserved;
  private boolean answeredLater;

  StepCall(
      JsonMembers command, @Nullable Connection connection, boolean committed, boolean reserved) {
    this.command = command;
    this.connection = connection;
    this.committed = committed;
    this.reserved = reserved;
  }

  /**
   * Returns an id of 32 hexadecimal digits that is unique to this step of this saga, and is the
   * same in every attempt, undo and confirmation. Pass it to an external provider as the
   * idempotency key.
   */
  public String id() {
    return command.text("id");
  }

  /** Returns the saga's name. */
  public String saga() {
    return command.text("saga");
  }

  /** Returns the key with which the saga was started. */
  public String key() {
    return command.text("key");
  }

  /**
   * Returns the number of this attempt, from 1. The step, its undo and its confirmation are counted
   * separately. An attempt that a crash interrupts is repeated with the same number.
   */
  public int attempt() {
    return Math.max(1, StepReply.attemptOf(command));
  }

  /**
   * In an undo or a confirmation, returns whether the step's function has returned and its
   * transaction has committed. The result is false in the undo of an {@link Step#outside} step that
   * was refused or kept failing: the provider may have acted, but the step's writes were rolled
   * back and must not be reversed. Without a database, the result is whether the server has
   * received the step's answer.
   */
  public boolean committed() {
    return committed;
  }

  /**
   * In an undo or a confirmation, returns whether the step was {@link #committed} by a version of
   * the service that has a confirmation, so that the step's effect is only a reservation.
   */
  public boolean reserved() {
    return reserved;
  }

  /**
   * Returns the token with which the step is {@link #answerLater answered later}: at most 166 ASCII
   * characters, the same in every attempt. The token cannot be guessed or derived from {@link #id}.
   *
   * @throws IllegalStateException in an undo or a confirmation
   */
  public String token() {
    requireStepFunction();
    return AnswerToken.of(command).text();
  }

  /**
   * Lets the step wait for {@link EscrowSagas#answer} or {@link EscrowSagas#refuse} with the {@link
   * #token}. The function's transaction commits as usual, and the function is not called again. End
   * the function with {@code return call.answerLater();}.
   *
   * @return null, so the function's return type must not be primitive
   * @throws IllegalStateException in an undo or a confirmation
   */
  @SuppressWarnings("TypeParameterUnusedInFormals") // null has every type
  public <A> @Nullable A answerLater() {
    requireStepFunction();
    answeredLater = true;
    return null;
  }

  boolean isAnsweredLater() {
    return answeredLater;
  }

  private void requireStepFunction() {
    String action = command.text("action");
    if (action.equals("undo") || action.equals("confirm")) {
      throw new IllegalStateException(
          "only a step can be answered later, not its undo or confirmation");
    }
  }

  /**
   * Returns the connection of the transaction that also writes the step's row. The connection
   * refuses to commit; do not roll it back or close it.
   *
   * @throws IllegalStateException if the step is served without a database or without a transaction
   */
  public Connection connection() {
    if (connection == null) {
      throw new IllegalStateException(
          "step " + command.text("step") + " is served without a database transaction");
    }
    return connection;
  }
}

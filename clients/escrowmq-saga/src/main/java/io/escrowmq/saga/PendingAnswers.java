package io.escrowmq.saga;

import io.escrowmq.inbox.Fence;
import io.escrowmq.light.internal.JsonElement;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Writes the answer of a step that is {@link StepCall#answerLater answered later} to the step's row
 * in {@code escrow_step}. Thread-safe.
 *
 * <p>The server is never sent such an answer directly. It is asked to repeat the step's command,
 * through the outbox or else while the row is locked; that command is answered from the committed
 * row. The server therefore learns of the answer if and only if the transaction commits, even if
 * the process crashes right after the commit.
 *
 * @param server sends the requests to repeat a command
 */
record PendingAnswers(Sender server) {

  /** Writes a reply into the outbox, or sends it to the broker and waits until it is stored. */
  @FunctionalInterface
  interface Sender {
    void send(Connection transaction, String broker, String reply) throws SQLException;
  }

  /**
   * Returns the data needed to reply to the server later, as JSON. The row of a waiting step stores
   * this JSON in place of an answer.
   */
  static String replyAddress(JsonMembers command, String broker) {
    return "{\"token\":%s,\"place\":%s,\"broker\":%s}"
        .formatted(command.json("token"), command.json("place"), JsonElement.quote(broker));
  }

  /**
   * Decides a waiting step.
   *
   * @param decision {@link Fence.State#DONE} with the answer, or {@link Fence.State#DECLINED} with
   *     the reason
   */
  AnswerOutcome decide(Fence fence, Connection connection, AnswerToken token, Fence.Row decision)
      throws SQLException {
    Fence.Row row = fence.lock(connection, token.id());
    return switch (row.state()) {
      case PENDING -> accept(fence, connection, token, row, decision);
      case DONE, CONFIRMED ->
          decision.state() == Fence.State.DONE && decision.answer().equals(row.answer())
              ? AnswerOutcome.REPEATED
              : AnswerOutcome.CONFLICTING;
      case DECLINED ->
          decision.state() == Fence.State.DECLINED && decision.answer().equals(row.answer())
              ? AnswerOutcome.REPEATED
              : AnswerOutcome.TOO_LATE;
      case CLOSED, ABORTED -> AnswerOutcome.TOO_LATE;
      case NEW, BEGUN ->
          throw new IllegalStateException(
              "step "
                  + token.step()
                  + " does not wait for an answer with this token in this database: if the step's"
                  + " function has not committed yet, repeat the answer later");
    };
  }

  private AnswerOutcome accept(
      Fence fence, Connection connection, AnswerToken token, Fence.Row row, Fence.Row decision)
      throws SQLException {
    JsonMembers address = JsonMembers.of(row.answer());
    token.requireMadeFrom(address.text("token"));
    if (decision.state() == Fence.State.DECLINED && address.text("place").equals("after-pivot")) {
      throw new IllegalStateException(
          "step "
              + token.step()
              + " follows the pivot, so it cannot be refused: answer it instead");
    }
    // Ask the server to repeat the command. Do so before writing the row, so that a caller that
    // ignores a failed send commits no change.
    server.send(
        connection,
        address.text("broker"),
        "{\"token\":" + address.json("token") + ",\"pending\":true,\"again\":true}");
    fence.write(
        connection,
        token.id(),
        new Fence.Row(decision.state(), decision.answer(), row.confirmation()));
    return AnswerOutcome.ACCEPTED;
  }
}

package io.escrowmq.saga;

import io.escrowmq.inbox.Fence;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Handles the commands of one step, which may be duplicated, late or out of order. A reply is sent
 * only after its effect is committed. Thread-safe.
 *
 * @param database empty for a step that is idempotent by itself
 */
record StepParticipant(
    Step<?, ?> step, Optional<LocalTransactions> database, PayloadCodec payloadCodec) {
  private static final Fence FENCE = Fence.create();
  private static final Fence.Row CLOSED =
      new Fence.Row(Fence.State.CLOSED, StepReply.reason("closed before it was done"));

  StepParticipant {
    step.check(database.isPresent());
  }

  StepReply answer(JsonMembers command) throws Exception {
    String action = command.text("action");
    return switch (action) {
      case "do", "settle" -> forward(command, action.equals("settle"));
      case "undo", "confirm" -> undoOrConfirm(command, action.equals("undo"));
      default -> StepReply.failed("this instance does not support the action " + action);
    };
  }

  private StepReply forward(JsonMembers command, boolean settling) throws Exception {
    try {
      return database.isEmpty()
          ? StepReply.done(step.run(command, null, payloadCodec), step.wantsConfirmation())
          : fenced(database.get(), command, settling);
    } catch (StepRefused refusal) {
      if (command.text("place").equals("after-pivot")) {
        throw refusal;
      }
      return refuse(command, StepReply.reason(String.valueOf(refusal.getMessage())));
    }
  }

  private StepReply fenced(LocalTransactions transactions, JsonMembers command, boolean settling)
      throws Exception {
    String id = command.text("id");
    if (step.isOutside() && !settling) {
      transactions.run(connection ->
          writeIfNew(connection, id, new Fence.Row(Fence.State.BEGUN, PayloadCodec.NULL)));
    }
    return replyFor(
        transactions.run(connection -> {
          Fence.Row row = FENCE.lock(connection, id);
          if (row.state() != Fence.State.NEW && row.state() != Fence.State.BEGUN) {
            return row;
          }
          Fence.Row next =
              settling && row.state() == Fence.State.NEW
                  ? CLOSED
                  : new Fence.Row(Fence.State.DONE, step.run(command, connection, payloadCodec));
          FENCE.write(connection, id, next);
          return next;
        }));
  }

  /**
   * Stores the refusal before replying, because otherwise a second delivery could still succeed. If
   * another delivery was faster, its row determines the reply.
   */
  private StepReply refuse(JsonMembers command, String reason) throws Exception {
    if (database.isEmpty()) {
      return StepReply.refused(reason, true);
    }
    Fence.Row row =
        database
            .get()
            .run(connection ->
                writeIfNew(
                    connection, command.text("id"), new Fence.Row(Fence.State.CLOSED, reason)));
    return row.state() == Fence.State.BEGUN ? StepReply.refused(reason, true) : replyFor(row);
  }

  private static Fence.Row writeIfNew(Connection connection, String id, Fence.Row newRow)
      throws SQLException {
    Fence.Row row = FENCE.lock(connection, id);
    if (row.state() != Fence.State.NEW) {
      return row;
    }
    FENCE.write(connection, id, newRow);
    return newRow;
  }

  private StepReply replyFor(Fence.Row row) {
    return row.state() == Fence.State.CLOSED
        ? StepReply.refused(row.answer(), false)
        : StepReply.done(row.answer(), step.wantsConfirmation());
  }

  private StepReply undoOrConfirm(JsonMembers command, boolean undoing) throws Exception {
    if (database.isEmpty()) {
      step.undoOrConfirm(
          command,
          command.has("answer") ? command.json("answer") : PayloadCodec.NULL,
          null,
          payloadCodec);
      return StepReply.DONE;
    }
    return database
        .get()
        .run(connection -> {
          String id = command.text("id");
          Fence.Row row = FENCE.lock(connection, id);
          if (row.state() != (undoing ? Fence.State.CLOSED : Fence.State.CONFIRMED)) {
            if (hasEffect(command, row.state(), undoing)) {
              step.undoOrConfirm(command, row.answer(), connection, payloadCodec);
            }
            FENCE.write(
                connection,
                id,
                undoing ? CLOSED : new Fence.Row(Fence.State.CONFIRMED, row.answer()));
          }
          return StepReply.DONE;
        });
  }

  /**
   * Whether there is an effect to undo or confirm. Throws if the row and the command contradict
   * each other.
   */
  private boolean hasEffect(JsonMembers command, Fence.State state, boolean undoing) {
    if (state == Fence.State.NEW && command.has("answer")) {
      throw new IllegalStateException(
          "step "
              + step.name()
              + " was done, but this database has no row for it: either a service with"
              + " another database also serves the step, or escrow_step was cleaned up too"
              + " early");
    }
    boolean fits = state == Fence.State.DONE || (undoing && state != Fence.State.CONFIRMED);
    if (!fits) {
      throw new IllegalStateException(
          "step "
              + step.name()
              + " is "
              + state
              + " in this database, which conflicts with the requested action "
              + command.text("action"));
    }
    return state != Fence.State.NEW;
  }
}

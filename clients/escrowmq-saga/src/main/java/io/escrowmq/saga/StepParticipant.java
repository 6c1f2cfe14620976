package io.escrowmq.saga;

import io.escrowmq.inbox.Fence;
import io.escrowmq.inbox.PostgresFence;
import io.escrowmq.saga.LocalTransactions.Purpose;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.UnaryOperator;

/**
 * Handles the commands of one step, which may be duplicated, late or out of order. A reply is sent
 * only after the command's effect is committed. The reply is built only from the step's row in
 * {@code escrow_step}, and not from the step's definition, because another version of the service
 * may have executed the step. Thread-safe.
 *
 * @param database empty for a step that is idempotent by itself
 */
record StepParticipant(StepFunctions<?, ?> functions, Optional<LocalTransactions> database)
    implements CommandProcessor.Handler {
  private static final String NOT_DONE = StepReply.reason("closed before it was done");
  private static final String UNDO_BEGUN = StepReply.reason("its undo has begun");
  private static final Fence.Row CLOSED = new Fence.Row(Fence.State.CLOSED, NOT_DONE);
  private static final Fence.Row BEGUN = new Fence.Row(Fence.State.BEGUN, PayloadCodec.NULL);

  StepParticipant {
    functions.step().check(database.isPresent());
  }

  StepParticipant(Step<?, ?> step, Optional<LocalTransactions> database, PayloadCodec codec) {
    this(new StepFunctions<>(step, codec), database);
  }

  /** Returns the table of a step that has a database. */
  Fence fence() {
    return database.orElseThrow().fence();
  }

  Step<?, ?> step() {
    return functions.step();
  }

  /** Returns the reply to a command. Throws if the command has failed and must be retried. */
  @Override
  public StepReply answer(StepAttempt attempt) throws Exception {
    String action = attempt.command().text("action");
    return switch (action) {
      case "do" -> execute(attempt);
      case "settle" -> settle(attempt);
      case "undo", "confirm" -> followUp(attempt, action.equals("undo"));
      default ->
          throw new IllegalStateException("this instance does not support the action " + action);
    };
  }

  private StepReply execute(StepAttempt attempt) throws Exception {
    JsonMembers command = attempt.command();
    if (command.has("answer") && database.isPresent()) {
      update(attempt, row -> requireRowIfAnswered(command, row));
    }
    boolean mayRefuse = mayRefuse(command);
    if (mayRefuse && StepReply.attemptOf(command) > maxAttempts(command)) {
      // The attempts are used up, so refuse the step without running it. This happens if the last
      // permitted attempt timed out or could not store its refusal.
      return replyFor(close(attempt, StepReply.reason(exhausted()), false));
    }
    try {
      return replyFor(run(attempt));
    } catch (Exception | Error e) { // any exception from the application
      attempt.requireNotAborted();
      Optional<String> reason = mayRefuse ? refusalIn(attempt, e) : Optional.empty();
      if (reason.isEmpty() || step().retryPolicy().postpones(e)) {
        throw e;
      }
      return replyFor(close(attempt, StepReply.reason(reason.get()), false));
    }
  }

  private Optional<String> refusalIn(StepAttempt attempt, Throwable failure) {
    StepRetryPolicy policy = step().retryPolicy();
    // Apply the policy's refuseOn types only if the application's function ran. A failure to lock
    // the row or to parse the command is no refusal, even if it has one of those types.
    return (attempt.reachedApplication() ? policy : StepRetryPolicy.DEFAULT)
        .refusalIn(failure)
        .or(() ->
            failure instanceof PayloadCodec.TooLargeException && !mustSucceed(attempt.command())
                ? Optional.ofNullable(failure.getMessage())
                : exhaustionBy(attempt.command(), failure));
  }

  private static boolean mayRefuse(JsonMembers command) {
    return !command.text("place").equals("after-pivot");
  }

  /** Returns the reason for a refusal if the last permitted attempt has failed. */
  private Optional<String> exhaustionBy(JsonMembers command, Throwable failure) {
    return command.text("action").equals("do")
            && mayRefuse(command)
            && StepReply.attemptOf(command) >= maxAttempts(command)
        ? Optional.of(exhausted() + ": " + StepRetryPolicy.describe(failure))
        : Optional.empty();
  }

  @Override
  public Optional<CommandProcessor.Handler> refusalAfter(JsonMembers command, Throwable failure) {
    return exhaustionBy(command, failure)
        .map(reason -> attempt -> replyFor(close(attempt, StepReply.reason(reason), false)));
  }

  /** Returns the number of failed attempts after which the step is refused. */
  private int maxAttempts(JsonMembers command) {
    return mustSucceed(command) ? Integer.MAX_VALUE : step().retryPolicy().maxAttempts();
  }

  /**
   * Whether no failure may end the step. This holds for a pivot whose effect is outside the
   * database and cannot be undone, because any failed attempt may have had that effect. It also
   * holds for the recheck of a done step, whose saga may have completed before the broker's store
   * went back.
   */
  private boolean mustSucceed(JsonMembers command) {
    boolean irrevocable =
        command.text("place").equals("pivot") && step().isOutside() && !step().undoRemovesEffect();
    return irrevocable || command.has("answer");
  }

  private String exhausted() {
    return "attempt %1$s of %1$s failed".formatted(step().retryPolicy().maxAttempts());
  }

  /**
   * Runs the step, unless its row in {@code escrow_step} shows that it has already run or was
   * refused. Returns the resulting row.
   */
  private Fence.Row run(StepAttempt attempt) throws Exception {
    if (database.isEmpty()) {
      return runWithoutDatabase(attempt);
    }
    if (step().isOutside()) {
      Fence.Row row = update(attempt, old -> begun(attempt, old));
      if (row.state() != Fence.State.BEGUN) {
        return row;
      }
    }
    return step().isTransactional() ? runInTransaction(attempt) : runWithoutTransaction(attempt);
  }

  private Fence.Row runInTransaction(StepAttempt attempt) throws Exception {
    String id = attempt.command().text("id");
    return inTransaction(
        attempt,
        Purpose.STEP,
        connection -> {
          Optional<Fence.Row> first = runIfNew(attempt, connection, id);
          if (first.isPresent()) {
            return first.get();
          }
          Fence.Row row = lock(connection, id);
          return isOpen(row)
              ? fence()
                  .apply(connection, id, row, nonce(), () -> functions.run(attempt, connection))
              : store(connection, id, row, row);
        });
  }

  /**
   * Runs and commits a step that has no row yet, if {@link PostgresFence} is available. Returns
   * empty if the step was not run.
   */
  private Optional<Fence.Row> runIfNew(StepAttempt attempt, Connection connection, String id)
      throws Exception {
    PostgresFence fence = postgresFence(connection).orElse(null);
    if (fence == null) {
      return Optional.empty();
    }
    OptionalLong transactionId = fence.claim(connection, id);
    if (transactionId.isEmpty()) {
      return Optional.empty();
    }
    Fence.Row row = functions.run(attempt, connection);
    fence.insertAndCommit(connection, id, transactionId.getAsLong(), row);
    return Optional.of(row);
  }

  private Fence.Row lock(Connection connection, String id) throws SQLException {
    awaitFirstAttempt(connection, id);
    return fence().lock(connection, id);
  }

  /**
   * Waits for a running attempt that has claimed the step through {@link PostgresFence} and has not
   * written its row yet. Call before the row is locked.
   */
  void awaitFirstAttempt(Connection connection, String id) throws SQLException {
    Optional<PostgresFence> fence = postgresFence(connection);
    if (fence.isPresent()) {
      fence.get().awaitClaim(connection, id);
    }
  }

  /**
   * Returns the {@link PostgresFence} if this step can use it. An {@link Step#outside} step cannot,
   * because its row is always written before the step runs.
   */
  private Optional<PostgresFence> postgresFence(Connection connection) throws SQLException {
    return step().isOutside()
        ? Optional.empty()
        : PlainTransactions.postgresFence(database.orElseThrow(), connection);
  }

  private Fence.Row begun(StepAttempt attempt, Fence.Row row) {
    if (row.state() != Fence.State.NEW) {
      return row;
    }
    // Parse the command before the row is stored. An unreadable command must leave no row, because
    // the undo could not read the command either.
    functions.commandOf(attempt.command());
    return BEGUN;
  }

  private Fence.Row runWithoutDatabase(StepAttempt attempt) throws Exception {
    Fence.Row row = functions.run(attempt, null);
    if (row.state() == Fence.State.PENDING) {
      throw new IllegalStateException(
          "step " + step().name() + " is answered later, so it must be served with a database");
    }
    return row;
  }

  private Fence.Row runWithoutTransaction(StepAttempt attempt) throws Exception {
    Fence.Row result = functions.run(attempt, null);
    Fence.Row row = update(attempt, old -> isOpen(old) ? result : old);
    if (row.state() == Fence.State.CLOSED || row.state() == Fence.State.ABORTED) {
      // The step was refused or undone while its function ran without a lock. Undo it now, because
      // a concurrent undo may have reached the external provider before the function's call did.
      functions.followUp(attempt, true, BEGUN, null);
    }
    return row;
  }

  private static boolean isOpen(Fence.Row row) {
    return row.state() == Fence.State.NEW || row.state() == Fence.State.BEGUN;
  }

  /**
   * Gives the final answer for a step that has timed out or was cancelled. A step that is not done
   * is refused, and can no longer run. The exception is an {@link Step#outside} step that has begun
   * and whose undo cannot cancel the external call: that step runs again, because only another call
   * reveals whether the effect has happened.
   */
  private StepReply settle(StepAttempt attempt) throws Exception {
    if (database.isEmpty()) {
      return settleWithoutDatabase(attempt);
    }
    if (!step().isOutside() || step().undoRemovesEffect()) {
      return replyFor(close(attempt, NOT_DONE, true));
    }
    Fence.Row row =
        update(
            attempt, old -> old.state() == Fence.State.BEGUN ? old : closed(old, NOT_DONE, true));
    return row.state() == Fence.State.BEGUN ? execute(attempt) : replyFor(row);
  }

  /**
   * Only the provider knows whether the step has run. After a rewind, the saga may have completed,
   * so the call is repeated instead of cancelled.
   */
  private StepReply settleWithoutDatabase(StepAttempt attempt) throws Exception {
    String earlier = attempt.command().has("earlier") ? attempt.command().text("earlier") : "";
    boolean refuses =
        step().undoRemovesEffect() ? !earlier.equals("unknown") : earlier.equals("none");
    return refuses ? StepReply.refused(NOT_DONE, step().undoRemovesEffect()) : execute(attempt);
  }

  /**
   * Stores the refusal of a step, and returns the step's row. The refusal must be stored before it
   * is sent, because otherwise a duplicate of the command could still execute the step. If a
   * duplicate has already decided the step, the row is returned unchanged.
   */
  private Fence.Row close(StepAttempt attempt, String reason, boolean alsoIfPending)
      throws Exception {
    return database.isEmpty()
        ? new Fence.Row(Fence.State.ABORTED, reason)
        : update(attempt, row -> closed(row, reason, alsoIfPending));
  }

  private static Fence.Row closed(Fence.Row row, String reason, boolean alsoIfPending) {
    return switch (row.state()) {
      case NEW -> new Fence.Row(Fence.State.CLOSED, reason);
      case BEGUN -> new Fence.Row(Fence.State.ABORTED, reason);
      case PENDING ->
          alsoIfPending ? new Fence.Row(Fence.State.DECLINED, reason, row.confirmation()) : row;
      case DONE, CONFIRMED, CLOSED, ABORTED, DECLINED -> row;
    };
  }

  private StepReply replyFor(Fence.Row row) {
    return switch (row.state()) {
      case DONE, CONFIRMED ->
          row.undoBegun()
              ? StepReply.refused(UNDO_BEGUN, true)
              : StepReply.done(row.answer(), functions.wantsConfirmation(row));
      case PENDING -> StepReply.pending();
      case CLOSED -> StepReply.refused(row.answer(), false);
      case ABORTED, DECLINED -> StepReply.refused(row.answer(), true);
      case NEW, BEGUN -> throw new IllegalStateException("a step that is not decided has no reply");
    };
  }

  private StepReply followUp(StepAttempt attempt, boolean undoing) throws Exception {
    JsonMembers command = attempt.command();
    if (database.isEmpty()) {
      Fence.Row row =
          command.has("answer") ? new Fence.Row(Fence.State.DONE, command.json("answer")) : BEGUN;
      functions.followUp(attempt, undoing, row, null);
    } else if (step().isTransactional()) {
      if (undoing && step().isOutside()) {
        beginFollowUp(attempt, true);
      }
      followUpInTransaction(attempt, undoing);
    } else {
      followUpWithoutTransaction(attempt, undoing);
    }
    return StepReply.DONE;
  }

  private void followUpInTransaction(StepAttempt attempt, boolean undoing) throws Exception {
    String id = attempt.command().text("id");
    inTransaction(
        attempt,
        undoing ? Purpose.UNDO : Purpose.CONFIRM,
        connection -> {
          Fence.Row row = lock(connection, id);
          if (!needsCall(attempt.command(), row, undoing)) {
            return store(connection, id, row, finished(row, undoing));
          }
          return fence()
              .apply(
                  connection,
                  id,
                  row,
                  nonce(),
                  () -> {
                    functions.followUp(attempt, undoing, row, connection);
                    return finished(row, undoing);
                  });
        });
  }

  /**
   * Before an undo can reach the provider, stores the step as refused. A concurrent execution, a
   * later answer or a recheck after a rewind then cannot succeed, even if the undo fails halfway.
   */
  private Fence.Row beginFollowUp(StepAttempt attempt, boolean undoing) throws Exception {
    return update(
        attempt,
        old -> {
          if (!needsCall(attempt.command(), old, undoing)) {
            return finished(old, undoing);
          }
          return old.state() == Fence.State.DONE
              ? new Fence.Row(old.state(), old.answer(), old.confirmation(), undoing)
              : closed(old, NOT_DONE, true);
        });
  }

  private void followUpWithoutTransaction(StepAttempt attempt, boolean undoing) throws Exception {
    Fence.Row row = beginFollowUp(attempt, undoing);
    if (row.state() != Fence.State.CLOSED && row.state() != Fence.State.CONFIRMED) {
      functions.followUp(attempt, undoing, row, null);
      update(attempt, old -> finished(old, undoing));
    }
  }

  private static Fence.Row finished(Fence.Row row, boolean undoing) {
    if (!undoing) {
      return new Fence.Row(Fence.State.CONFIRMED, row.answer(), row.confirmation());
    }
    return row.state() == Fence.State.CLOSED ? row : CLOSED;
  }

  /**
   * Whether there is an effect to undo or confirm. Throws if the row and the command contradict
   * each other.
   */
  private boolean needsCall(JsonMembers command, Fence.Row row, boolean undoing) {
    Fence.State state = requireRowIfAnswered(command, row).state();
    if (state == (undoing ? Fence.State.CLOSED : Fence.State.CONFIRMED)) {
      return false;
    }
    if (undoing ? state == Fence.State.CONFIRMED : state != Fence.State.DONE) {
      throw new IllegalStateException(
          "step "
              + step().name()
              + " is "
              + state
              + " in this database, which conflicts with the requested action "
              + command.text("action"));
    }
    return undoing ? state != Fence.State.NEW : row.confirmation() != Fence.Confirmation.NOT_WANTED;
  }

  /** Returns the row. Throws if the command proves that the step was done, and the row is gone. */
  private Fence.Row requireRowIfAnswered(JsonMembers command, Fence.Row row) {
    if (row.state() == Fence.State.NEW && command.has("answer")) {
      throw new IllegalStateException(
          "step "
              + step().name()
              + " was done, but this database has no row for it: either a service with"
              + " another database also serves the step, or escrow_step was cleaned up too"
              + " early");
    }
    return row;
  }

  /** Changes the step's row in a transaction of its own, and returns the resulting row. */
  private Fence.Row update(StepAttempt attempt, UnaryOperator<Fence.Row> transition)
      throws Exception {
    String id = attempt.command().text("id");
    return inTransaction(
        attempt,
        Purpose.FENCE,
        connection -> {
          Fence.Row row = lock(connection, id);
          return store(connection, id, row, transition.apply(row));
        });
  }

  private Fence.Row store(Connection connection, String id, Fence.Row row, Fence.Row next)
      throws SQLException {
    if (next.equals(row)) {
      fence().renew(connection, id);
    } else {
      fence().write(connection, id, next);
    }
    return next;
  }

  private Fence.Row inTransaction(
      StepAttempt attempt, Purpose purpose, LocalTransactions.Work<Fence.Row> work)
      throws Exception {
    return attempt.inTransaction(
        database.orElseThrow(),
        purpose,
        new LocalTransactions.Work<>() {
          private Fence.State state = Fence.State.NEW;

          @Override
          public Fence.Row on(Connection connection) throws Exception {
            Fence.Row row = work.on(connection);
            state = row.state();
            return row;
          }

          @Override
          public void verify(Connection connection) throws SQLException {
            fence().verify(connection, attempt.command().text("id"), state);
          }
        });
  }

  private static int nonce() {
    return ThreadLocalRandom.current().nextInt();
  }
}

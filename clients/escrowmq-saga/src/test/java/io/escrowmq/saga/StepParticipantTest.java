package io.escrowmq.saga;

import static io.escrowmq.saga.StepDatabase.add;
import static io.escrowmq.saga.StepDatabase.debit;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.inbox.Fence;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.RetryAfter;
import io.escrowmq.light.internal.CallAbortedException;
import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.RunningCall;
import io.escrowmq.tables.SqlErrors;
import java.io.IOException;
import java.net.ConnectException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests how the step's row in {@code escrow_step} guards the step across versions of a service, and
 * for steps that call an external provider.
 */
final class StepParticipantTest {
  private static final String NOT_DONE = "'refused':'closed before it was done'";

  private final List<String> calls = new ArrayList<>();
  private final Step<Long, String> plain = debit().undo((cents, _, call) -> add(call, cents));
  private final Step<Long, String> reserving = plain.confirm((_, _, _) -> calls.add("confirm"));
  private StepDatabase database;

  sealed interface Outcome {}

  record Booked(String reference) implements Outcome {}

  @BeforeEach
  void open() throws SQLException {
    database = new StepDatabase();
  }

  @AfterEach
  void close() throws SQLException {
    database.close();
  }

  @Test
  void aVersionWithoutConfirmationRepeatsTheRequestForOneAndCannotFinishTheStep() throws Exception {
    String reply = database.deliver(reserving, "do");

    assertThat(database.deliver(plain, "do")).isEqualTo(reply).endsWith("'confirm':true");
    assertThat(database.deliver(plain, "settle")).isEqualTo(reply);
    assertThatThrownBy(() -> database.deliver(plain, "confirm"))
        .hasMessageContaining("no confirm function");
    assertThatThrownBy(() -> database.deliver(plain, "undo"))
        .hasMessageContaining("by a version with a confirmation");
    database.deliver(reserving, "confirm");
    assertThat(database.deliver(plain, "confirm")).isEqualTo("'done':null");
    assertThat(database.deliver(plain, "do")).isEqualTo(reply);
    assertThat(calls).containsExactly("confirm");
  }

  @Test
  void aVersionWithConfirmationDoesNotConfirmACompleteEffect() throws Exception {
    database.deliver(plain, "do");

    assertThat(database.deliver(reserving, "do")).isEqualTo("'done':'booked'");
    database.deliver(reserving, "confirm");
    assertThat(calls).isEmpty();
  }

  @Test
  void anUndoOfTheOtherKindRunsOnlyIfItIsDeclaredToTellThemApart() throws Exception {
    database.deliver(plain, "do");

    assertThatThrownBy(() -> database.deliver(reserving, "undo"))
        .hasMessageContainingAll("without a confirmation", "acrossVersions");
    database.deliver(
        reserving
            .undo((_, _, call) -> calls.add("reserved " + call.reserved()))
            .undoAcrossVersions(),
        "undo");
    assertThat(calls).containsExactly("reserved false");
  }

  @Test
  void aReplyThatIsTooLargeRefusesTheStepAndRollsItBack() throws Exception {
    Step<Long, String> large =
        step(
                (cents, call) -> {
                  add(call, -cents);
                  return "x".repeat(300_000);
                })
            .undo((cents, _, call) -> add(call, cents));

    assertThat(database.deliver(large, "do")).startsWith("'refused'").contains("256 KiB");
    assertThat(database.cents()).isEqualTo(1000);
  }

  @Test
  void aReplyThatIsTooLargeDoesNotRefuseAPivotThatMayHaveCharged() {
    Step<Long, String> charge = step((_, _) -> "x".repeat(300_000)).nothingToUndo().outside();
    database.place = "pivot";

    assertThatThrownBy(() -> database.deliver(charge, "do")).hasMessageContaining("256 KiB");
  }

  @Test
  void aStepCannotCommitItsFirstHalf() throws Exception {
    Step<Long, String> committing =
        Step.of(
                "debit",
                Long.class,
                String.class,
                (cents, call) -> {
                  add(call, -cents);
                  call.connection().commit();
                  throw new IllegalStateException("before the second half");
                })
            .undo((cents, _, call) -> add(call, cents));

    assertThatThrownBy(() -> database.deliver(committing, "do"))
        .hasMessageContaining("must not commit");
    assertThat(database.cents()).isEqualTo(1000);
    assertThat(database.query("select count(*) from escrow_step")).isEqualTo("0");
  }

  @Test
  void aRowOfTheEarlierReleaseIsRepeatedAndConfirmed() throws Exception {
    database.sql(
        "insert into escrow_step values ('" + StepDatabase.ID + "', 'DONE', '\"old\"', 1)");

    assertThat(database.deliver(plain, "do")).isEqualTo("'done':'old'");
    assertThat(database.deliver(reserving, "do")).isEqualTo("'done':'old','confirm':true");
    database.deliver(reserving.confirm((_, answer, _) -> calls.add(answer)), "confirm");
    assertThat(calls).containsExactly("old");
    assertThat(database.cents()).isEqualTo(1000);
  }

  @Test
  void aRecheckWhoseRowWasCleanedDoesNotDebitAgain() throws Exception {
    String reply = database.deliver(plain, "do");
    database.answered = true;
    assertThat(database.deliver(plain, "do")).isEqualTo(reply);
    database.sql("delete from escrow_step");

    assertThatThrownBy(() -> database.deliver(plain, "do")).hasMessageContaining("has no row");
    assertThat(database.cents()).isEqualTo(900);
    assertThat(database.query("select count(*) from escrow_step")).isEqualTo("0");
  }

  @Test
  void aRecheckWithoutADatabaseIsNotRefusedForItsFailures() {
    Step<Long, String> unreachable =
        step(
                (_, _) -> {
                  throw new IOException("the provider is down");
                })
            .undo((_, _, _) -> calls.add("undo"))
            .retry(StepRetryPolicy.DEFAULT.attempts(1))
            .outside();
    database.answered = true;

    assertThatThrownBy(() -> database.deliver(unreachable, "do", Optional.empty()))
        .hasMessageContaining("the provider is down");
  }

  @Test
  void aPivotWithoutADatabaseIsSettledByWhatTheServerKnows() throws Exception {
    Step<Long, String> charge = step((_, _) -> "charged").outside();
    Step<Long, String> refundable = charge.undo((_, _, _) -> calls.add("undo"));
    database.place = "pivot";

    database.members = ",\"earlier\":\"none\"";
    assertThat(database.deliver(charge.nothingToUndo(), "settle", Optional.empty()))
        .isEqualTo(NOT_DONE);
    assertThat(database.deliver(refundable, "settle", Optional.empty()))
        .isEqualTo(NOT_DONE + ",'undo':true");

    database.members = ",\"earlier\":\"unknown\"";
    assertThat(database.deliver(refundable, "settle", Optional.empty()))
        .isEqualTo("'done':'charged'");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRecheckIsRefusedOnceAnUndoMayHaveReachedTheProvider(boolean transactional)
      throws Exception {
    Step<Long, String> charge =
        step((_, _) -> "booked")
            .undo((_, answer, call) -> {
              calls.add(answer + " " + call.committed());
              if (calls.size() == 1) {
                throw new IOException("the provider's response is lost");
              }
            });
    Step<Long, String> outside =
        transactional ? charge.outside() : charge.outsideWithoutTransaction();
    database.deliver(outside, "do");
    database.answered = true;
    assertThatThrownBy(() -> database.deliver(outside, "undo")).hasMessageContaining("is lost");

    assertThat(database.deliver(outside, "do"))
        .isEqualTo("'refused':'its undo has begun','undo':true");
    assertThat(database.query("select answer from escrow_step")).isEqualTo(" \r\r\"booked\"");
    database.deliver(outside, "undo");
    assertThat(calls).containsExactly("booked true", "booked true");
  }

  @Test
  void theEarlierReleaseFindsAKnownStateAndValidJson() throws Exception {
    database.deliver(reserving, "do");

    assertThat(database.query("select state from escrow_step")).isEqualTo("DONE");
    assertThat(database.query("select answer from escrow_step")).isEqualTo("\t\"booked\"");
  }

  @Test
  void anUndoWhoseTransactionWasRolledBackMidwayFails() throws Exception {
    database.deliver(plain, "do");
    Step<Long, String> surviving =
        debit()
            .undo((_, _, call) -> {
              add(call, 60);
              call.connection().rollback();
              add(call, 40);
            });

    assertThatThrownBy(() -> database.deliver(surviving, "undo"))
        .hasMessageContaining("rolled back");
    database.deliver(plain, "undo");
    assertThat(database.cents()).isEqualTo(1000);
  }

  @Test
  void aStepWhoseTransactionWasRolledBackDoesNotOverwriteTheRowOfAnotherDelivery() {
    Step<Long, String> surviving =
        step((cents, call) -> {
          call.connection().rollback();
          database.deliver(plain, "do");
          return add(call, -cents);
        });

    assertThatThrownBy(() -> database.deliver(surviving, "do")).hasMessageContaining("rolled back");
  }

  @Test
  void aWrappedRefusalIsARefusal() throws Exception {
    Step<Long, String> step =
        step((cents, call) -> {
          add(call, -cents);
          throw new CompletionException(new IOException(new StepRefused("full")));
        });

    assertThat(database.deliver(step, "do")).isEqualTo("'refused':'full'");
    assertThat(database.cents()).isEqualTo(1000);
  }

  @Test
  void anAnswerIsReadOnlyForAFunctionThatTakesItAndThenBeforeTheCommit() throws Exception {
    Step<Long, Outcome> step =
        Step.of("debit", Long.class, Outcome.class, (cents, call) -> new Booked(add(call, -cents)));
    Step.Sequel<Long, Outcome> undo = (cents, _, call) -> add(call, cents);

    assertThatThrownBy(() -> database.deliver(step.undo(undo), "do"))
        .hasMessageContaining("the answer of debit is not a valid");
    assertThat(database.cents()).isEqualTo(1000);
    database.deliver(step.undo(undo, Step.Arguments.COMMAND), "do");
    assertThat(database.cents()).isEqualTo(900);
    database.deliver(step.undo(undo, Step.Arguments.COMMAND), "undo");
    assertThat(database.cents()).isEqualTo(1000);
  }

  @Test
  void anUnreadableCommandLeavesNothingToUndo() throws Exception {
    database.command = "19.90";

    assertThatThrownBy(() -> database.deliver(plain.outside(), "do"))
        .hasMessageContaining("cannot hold the value");
    assertThat(database.deliver(plain.outside(), "undo")).isEqualTo("'done':null");
    assertThat(database.cents()).isEqualTo(1000);
  }

  @Test
  void theUndoOfADeclinedOutsideStepIsToldThatNothingCommitted() throws Exception {
    Step<Long, String> declined = failing(new StepRefused("declined")).outside();

    String reply = database.deliver(declined, "do");
    assertThat(reply).isEqualTo("'refused':'declined','undo':true");
    assertThat(database.deliver(plain, "do")).isEqualTo(reply);
    database.deliver(declined, "undo");
    assertThat(calls).containsExactly("call", "undo, committed false");
  }

  @Test
  void theUndoOfAnOutsideStepWithoutAnswerIsToldThatItCommitted() throws Exception {
    Step<Long, String> step = step((_, _) -> null).outside();

    database.deliver(step, "do");
    database.deliver(step, "undo");
    assertThat(calls).containsExactly("undo, committed true");
  }

  @Test
  void settlingClosesAnOutsidePivotForGood() throws Exception {
    database.place = "pivot";
    Step<Long, String> away = failing(new IOException("away")).outside();
    assertThatThrownBy(() -> database.deliver(away, "do")).hasMessage("away");

    assertThat(database.deliver(plain.outside(), "settle")).isEqualTo(NOT_DONE + ",'undo':true");
    assertThat(database.deliver(plain.outside(), "do")).isEqualTo(NOT_DONE + ",'undo':true");
    assertThat(database.cents()).isEqualTo(1000);
    assertThat(database.deliver(away, "settle", Optional.empty())).endsWith("'undo':true");
    assertThat(calls).containsExactly("call");
  }

  @Test
  void settlingRepeatsAnOutsidePivotThatCannotBeCancelled() throws Exception {
    database.place = "pivot";
    Step<Long, String> away = failing(new IOException("away")).nothingToUndo().outside();
    assertThatThrownBy(() -> database.deliver(away, "do")).hasMessage("away");

    assertThat(database.deliver(debit().nothingToUndo().outside(), "settle"))
        .isEqualTo("'done':'booked'");
  }

  @Test
  void aStepWithoutTransactionHoldsNoConnectionAndCancelsACallThatItsUndoOvertook()
      throws Exception {
    Step<Long, String> other =
        debit()
            .undo((_, _, _) -> calls.add("cancel with " + database.openTransactions))
            .outsideWithoutTransaction();
    Step<Long, String> slow =
        step(
                (_, _) -> {
                  database.deliver(other, "undo");
                  calls.add("charge with " + database.openTransactions);
                  return "charged";
                })
            .outsideWithoutTransaction();

    assertThat(database.deliver(slow, "do")).isEqualTo(NOT_DONE);
    assertThat(calls).containsExactly("cancel with 0", "charge with 0", "undo, committed false");
  }

  @Test
  void theLastAttemptRefusesExceptAfterThePivot() throws Exception {
    Step<Long, String> step =
        failing(new IOException("away")).retry(StepRetryPolicy.DEFAULT.attempts(2));
    assertThatThrownBy(() -> database.deliver(step, "do")).hasMessage("away");

    database.attempt = 2;
    database.place = "after-pivot";
    assertThatThrownBy(() -> database.deliver(step, "do")).hasMessage("away");
    database.place = "pivot";
    assertThat(database.deliver(step.outside(), "do"))
        .isEqualTo("'refused':'attempt 2 of 2 failed: java.io.IOException: away','undo':true");
  }

  @Test
  void anOutsidePivotThatCannotBeUndoneIsRetriedBeyondItsAttempts() throws Exception {
    Step<Long, String> pivot =
        Step.<Long, String>of(
                "debit",
                Long.class,
                String.class,
                (_, _) -> {
                  throw new IOException("no response");
                })
            .outside()
            .nothingToUndo()
            .retry(StepRetryPolicy.DEFAULT.attempts(2));
    database.place = "pivot";

    for (int attempt = 1; attempt <= 3; attempt++) {
      database.attempt = attempt;
      assertThatThrownBy(() -> database.deliver(pivot, "do")).hasMessage("no response");
    }
    assertThatThrownBy(() -> database.deliver(pivot, "settle")).hasMessage("no response");
  }

  @Test
  void anAttemptBeyondTheLastDoesNotRunButRepeatsACommittedAnswer() throws Exception {
    Step<Long, String> step = plain.retry(StepRetryPolicy.DEFAULT.attempts(1));
    database.deliver(step, "do");
    database.attempt = 2;
    assertThat(database.deliver(step, "do")).isEqualTo("'done':'booked'");

    database.sql("delete from escrow_step");
    assertThat(database.deliver(step, "do")).isEqualTo("'refused':'attempt 1 of 1 failed'");
    assertThat(database.cents()).isEqualTo(900);
  }

  @Test
  void declaredExceptionsRefuseOnlyIfTheApplicationThrewThem() throws Exception {
    Step<Long, String> step =
        failing(new IOException(new IllegalArgumentException("no such card")))
            .retry(StepRetryPolicy.DEFAULT.refuseOn(IllegalArgumentException.class));

    database.command = "{}";
    assertThatThrownBy(() -> database.deliver(step, "do")).hasMessageContaining("not a valid");
    database.command = "100";
    assertThat(database.deliver(step, "do")).isEqualTo("'refused':'no such card'");
  }

  /** Lets time pass for the current call, and returns whether that has interrupted the call. */
  private static boolean isInterruptedAfter(Duration time) {
    RunningCall call = RunningCall.current().orElseThrow();
    call.abortIfOverdue(ClientClock.SYSTEM.nanos() + time.toNanos());
    while (call.abortReason().isPresent() && !Thread.currentThread().isInterrupted()) {
      Thread.onSpinWait();
    }
    return Thread.currentThread().isInterrupted();
  }

  /** Processes the command {@code do} as a subscription does, and returns the replies. */
  private List<String> repliesTo(Step<?, ?> step) {
    CommandProcessor processor =
        new CommandProcessor(
            new StepParticipant(step, Optional.of(database), Jackson.PAYLOADS),
            step.retryPolicy(),
            List.of());
    Received message = Received.of(Outgoing.to("debit", ""), 1);
    JsonMembers command = database.command("do");
    List<String> replies = new ArrayList<>();
    Consumer<StepReply> sender = it -> replies.add(it.members().replace('"', '\''));
    Throwable failure =
        new RunningCall(ClientClock.SYSTEM, Duration.ofDays(1))
            .run(() -> processor.process(message, command, sender));
    if (failure instanceof CallAbortedException aborted && aborted.isTimeout()) {
      processor.processFailure(message, command, failure, sender);
    } else if (failure != null) {
      replies.add("no reply: " + failure);
    }
    return replies;
  }

  @Test
  void anAttemptThatOutlivesItsTimeoutFailsOnceAndCannotCommit() throws Exception {
    Step<Long, String> step =
        step(
                (cents, call) -> {
                  add(call, -cents);
                  calls.add("interrupted: " + isInterruptedAfter(Duration.ofSeconds(2)));
                  return "late";
                })
            .retry(StepRetryPolicy.DEFAULT.attemptTimeout(Duration.ofSeconds(2)));

    assertThat(repliesTo(step)).singleElement().asString().contains("'failed'", "of 2000 ms");
    assertThat(calls).containsExactly("interrupted: true");
    assertThat(database.cents()).isEqualTo(1000);
  }

  @Test
  void theTimeoutOfAnAttemptEndsWithItsTransaction() {
    Step<Long, String> step =
        plain.retry(StepRetryPolicy.DEFAULT.attemptTimeout(Duration.ofMinutes(1)));

    Throwable failure =
        new RunningCall(ClientClock.SYSTEM, Duration.ofDays(1))
            .run(() -> {
              database.deliver(step, "do");
              assertThat(isInterruptedAfter(Duration.ofHours(1))).isFalse();
            });

    assertThat(failure).isNull();
  }

  @Test
  void aTimeoutOfTheLastAttemptIsTheReasonOfTheRefusal() {
    Step<Long, String> step =
        step((_, _) -> "late: " + isInterruptedAfter(Duration.ofSeconds(2)))
            .retry(StepRetryPolicy.DEFAULT.attempts(1).attemptTimeout(Duration.ofSeconds(2)));

    assertThat(repliesTo(step)).hasSize(2).last().asString().contains("'refused'", "of 2000 ms");
  }

  @Test
  void aShutdownNeitherCommitsNorUsesUpTheLastAttempt() throws Exception {
    Step<Long, String> step =
        step(
                (cents, call) -> {
                  add(call, -cents);
                  RunningCall.current()
                      .orElseThrow()
                      .abort(new CallAbortedException("closed", false));
                  return "half";
                })
            .retry(StepRetryPolicy.DEFAULT.attempts(1));

    assertThat(repliesTo(step)).singleElement().asString().contains("no reply", "closed");
    assertThat(database.cents()).isEqualTo(1000);
    assertThat(repliesTo(plain)).singleElement().asString().contains("'done'");
  }

  @Test
  void aPostponedCommandGetsNoReplyEvenOnItsLastAttempt() {
    StepRetryPolicy policy =
        StepRetryPolicy.DEFAULT
            .attempts(1)
            .refuseOn(IOException.class)
            .pauseOn(ConnectException.class);
    for (Exception failure :
        List.of(new RetryAfter(Duration.ofSeconds(9), new IOException()), new ConnectException())) {
      Step<Long, String> step =
          step((_, _) -> {
            throw failure;
          });

      assertThat(repliesTo(step.retry(policy)))
          .singleElement()
          .asString()
          .contains("no reply", failure.toString());
    }
    assertThat(repliesTo(plain.retry(policy))).singleElement().asString().contains("'done'");
  }

  @Test
  void allInstancesOnOneDatabaseHaveOneIdentityThatSurvivesCleaning() throws Exception {
    String first = identity(database);
    Fence.create().clean(database.source, Duration.ofDays(-1));

    assertThat(identity(database)).isEqualTo(first).contains("\"service\"");
    try (StepDatabase other = new StepDatabase()) {
      assertThat(identity(other)).isNotEqualTo(first);
    }
  }

  private static String identity(StepDatabase of) {
    ServiceIdentity identity = new ServiceIdentity(Optional.of(of));
    identity.resolve();
    return identity.sign(StepReply.DONE, "bank").extension();
  }

  private Step<Long, String> failing(Exception failure) {
    return step((_, _) -> {
      calls.add("call");
      throw failure;
    });
  }

  private Step<Long, String> step(Step.Work<Long, String> work) {
    return Step.of("debit", Long.class, String.class, work)
        .undo((_, _, call) -> calls.add("undo, committed " + call.committed()));
  }

  @Test
  void connectionsToAFormerPrimaryCostNoAttempt() throws Exception {
    AtomicInteger staleConnections = new AtomicInteger(10);
    LocalTransactions pool =
        new LocalTransactions() {
          @Override
          public <T> T run(Work<T> work) throws Exception {
            if (staleConnections.getAndDecrement() > 0) {
              throw SqlErrors.readOnly();
            }
            return database.run(work);
          }
        };

    assertThat(database.deliver(plain, "do", Optional.of(pool))).isEqualTo("'done':'booked'");
    assertThat(database.cents()).isEqualTo(900);
  }
}

package io.escrowmq.saga;

import static io.escrowmq.saga.StepDatabase.add;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.inbox.Fence;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Steps that are answered later. */
final class PendingAnswersTest {
  private static final Fence.Row YES = new Fence.Row(Fence.State.DONE, "\"yes\"");
  private static final Fence.Row NO = new Fence.Row(Fence.State.DECLINED, "\"no\"");

  private final List<String> sent = new ArrayList<>();
  private final List<String> undone = new ArrayList<>();
  private final PendingAnswers answers =
      new PendingAnswers((_, broker, reply) -> sent.add(broker + " " + reply));
  private final Step<Long, String> step =
      Step.of("debit", Long.class, String.class, this::ask)
          .undo((cents, answer, call) -> {
            undone.add(answer + ", committed " + call.committed());
            add(call, cents);
          });
  private StepDatabase database;
  private String token;

  private String ask(Long cents, StepCall call) throws SQLException {
    add(call, -cents);
    token = call.token();
    return call.answerLater();
  }

  @BeforeEach
  void open() throws SQLException {
    database = new StepDatabase();
  }

  @AfterEach
  void close() throws SQLException {
    database.close();
  }

  private AnswerOutcome decide(Fence.Row decision) throws Exception {
    return database.run(
        it -> answers.decide(Fence.create(), it, AnswerToken.parse(token), decision));
  }

  @Test
  void theFunctionRunsOnceAndTheFirstAnswerCounts() throws Exception {
    assertThat(database.deliver(step.confirm((_, _, _) -> {}), "do")).isEqualTo("'pending':true");
    assertThat(database.deliver(step, "do")).isEqualTo("'pending':true");

    assertThat(decide(YES)).isEqualTo(AnswerOutcome.ACCEPTED);
    assertThat(decide(YES)).isEqualTo(AnswerOutcome.REPEATED);
    assertThat(decide(new Fence.Row(Fence.State.DONE, "1"))).isEqualTo(AnswerOutcome.CONFLICTING);
    assertThat(decide(NO)).isEqualTo(AnswerOutcome.CONFLICTING);
    assertThat(sent)
        .containsExactly("broker-a {\"token\":\"secret-do\",\"pending\":true,\"again\":true}");
    assertThat(database.deliver(step, "do")).isEqualTo("'done':'yes','confirm':true");
    assertThat(database.cents()).isEqualTo(900);
  }

  @Test
  void aRefusalIsUndone() throws Exception {
    database.deliver(step, "do");

    assertThat(decide(NO)).isEqualTo(AnswerOutcome.ACCEPTED);
    assertThat(decide(NO)).isEqualTo(AnswerOutcome.REPEATED);
    assertThat(decide(YES)).isEqualTo(AnswerOutcome.TOO_LATE);
    assertThat(database.deliver(step, "do")).isEqualTo("'refused':'no','undo':true");
    database.deliver(step, "undo");
    assertThat(undone).containsExactly("null, committed true");
    assertThat(database.cents()).isEqualTo(1000);
  }

  @Test
  void anAnswerAfterTheUndoIsTooLate() throws Exception {
    database.deliver(step, "do");
    database.deliver(step, "undo");

    assertThat(decide(YES)).isEqualTo(AnswerOutcome.TOO_LATE);
    assertThat(database.cents()).isEqualTo(1000);
  }

  @Test
  void settlingClosesAWaitingPivot() throws Exception {
    database.place = "pivot";
    database.deliver(step, "do");

    assertThat(database.deliver(step, "settle")).startsWith("'refused'").endsWith("'undo':true");
    assertThat(decide(YES)).isEqualTo(AnswerOutcome.TOO_LATE);
  }

  @Test
  void waitingUsesUpNoAttempts() throws Exception {
    database.deliver(step, "do");
    database.attempt = 5;

    assertThat(database.deliver(step.retry(StepRetryPolicy.DEFAULT.attempts(1)), "do"))
        .isEqualTo("'pending':true");
  }

  @Test
  void aStepAfterThePivotCannotBeRefused() throws Exception {
    database.place = "after-pivot";
    database.deliver(step.cannotBeUndone(), "do");

    assertThatThrownBy(() -> decide(NO)).hasMessageContaining("follows the pivot");
    assertThat(decide(YES)).isEqualTo(AnswerOutcome.ACCEPTED);
  }

  @Test
  void aWaitingStepNeedsAnUndoAndADatabase() {
    database.place = "pivot";
    Step<Long, Object> stateless =
        Step.of("debit", Long.class, Object.class, (_, call) -> call.answerLater());

    assertThatThrownBy(() -> database.deliver(step.cannotBeUndone(), "do"))
        .hasMessageContaining("needs an undo");
    assertThatThrownBy(() -> decide(YES)).hasMessageContaining("does not wait for an answer");
    assertThatThrownBy(
            () -> database.deliver(stateless.nothingToUndo().outside(), "do", Optional.empty()))
        .hasMessageContaining("must be served with a database");
  }

  @Test
  void theIdAloneIsNoToken() throws Exception {
    database.deliver(step, "do");

    for (String wrong :
        List.of("", StepDatabase.ID, "debit.%1$s.%1$s".formatted(StepDatabase.ID))) {
      token = wrong;
      assertThatThrownBy(() -> decide(YES)).hasMessageContaining("the token is not valid");
    }
    assertThat(sent).isEmpty();
  }

  @Test
  void anAnswerOfAnotherTypeIsRejected() {
    assertThatThrownBy(
            () -> new StepFunctions<>(step, Jackson.PAYLOADS).writeLaterAnswer(List.of(1)))
        .hasMessageContaining("is not a valid java.lang.String");
  }
}

package io.escrowmq.saga;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.inbox.Fence;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;

final class SagaTest {
  private static final Saga<String> EMPTY = Saga.of("s", String.class);

  private static JsonMembers request(String step, String answers) {
    return JsonMembers.of(
        "{\"step\":\""
            + step
            + "\",\"input\":\"in\",\"answers\":"
            + answers
            + ",\"tooLarge\":[\"big\"]}");
  }

  @Test
  void aStartSaysAllThatIsKnownAtOnce() {
    Saga<String> saga =
        EMPTY
            .step("a", it -> it)
            .within(Duration.ofMinutes(1))
            .together("b", _ -> null)
            .pivot("c", (_, _) -> 1);

    assertThat(saga.startOf("k\"1", "in", Jackson.JSON))
        .isEqualTo(
            """
            {"saga":"s","key":"k\\"1","input":"in","steps":[{"name":"a","command":"in","withinMs":60000},\
            {"name":"b","command":null,"together":true},{"name":"c","compose":true,"pivot":true}]}\
            """);
  }

  @Test
  void whatNoSagaCanBeIsRefusedWhereItIsWritten() {
    Saga<String> decided = EMPTY.pivot("a", it -> it);

    assertThatThrownBy(() -> decided.pivot("b", it -> it)).hasMessageContaining("one pivot");
    assertThatThrownBy(() -> decided.together("b", it -> it)).hasMessageContaining("runs alone");
    assertThatThrownBy(() -> decided.step("a", it -> it))
        .hasMessageContaining("two steps called a");
    assertThatThrownBy(() -> decided.step("b", it -> it).within(Duration.ofMinutes(1)))
        .hasMessageContaining("after the pivot");
    assertThatThrownBy(() -> EMPTY.step("a b", it -> it)).hasMessageContaining("not a valid name");
    assertThatThrownBy(() -> EMPTY.step("s-ended", it -> it)).hasMessageContaining("reserved name");
    assertThatThrownBy(() -> decided.startOf("k\n", "x", Jackson.JSON))
        .hasMessageContaining("control characters");
    Saga<String> wide = EMPTY.step("first", it -> it);
    for (int i = 1; i < 16; i++) {
      wide = wide.together("s" + i, it -> it);
    }
    Saga<String> widest = wide;
    assertThatThrownBy(() -> widest.together("more", it -> it))
        .hasMessageContaining("16 in parallel");
    assertThatThrownBy(() -> widest.startOf("k", "x".repeat(100_000), Jackson.JSON))
        .hasMessageContaining("1 MiB");
    assertThatThrownBy(() -> decided.startOf("k", "x".repeat(300_000), Jackson.JSON))
        .hasMessageContaining("256 KiB");
  }

  @Test
  void aSagaThatBeganWithOtherStepsIsServedByWhoKeepsTheirFunctions() {
    Saga<String> updated = EMPTY.step("new", it -> it);
    JsonMembers old = request("old", "{\"a\": {\"n\":\"},\"}, \"price\":19.900}");

    assertThat(updated.compose(old, Jackson.PAYLOADS).members()).contains("failed", "retired");
    assertThat(
            updated
                .retired("old", (_, done) -> done.get("price", BigDecimal.class))
                .compose(old, Jackson.PAYLOADS))
        .isEqualTo(StepReply.composed("old", "19.900"));
  }

  @Test
  void aComputedCommandThatIsTooLargeRefusesItsStep() {
    Saga<String> saga = EMPTY.step("big", (_, _) -> "x".repeat(300_000));

    assertThat(saga.compose(request("big", "{}"), Jackson.PAYLOADS).members())
        .startsWith("\"refused\"")
        .contains("the command of big", "256 KiB");
  }

  @Test
  void anAnswerThatIsNotThereIsNeverGuessed() {
    Done done = new Done(request("b", "{\"silent\":null}"), Jackson.PAYLOADS);

    assertThat(List.of(done.has("silent"), done.has("big"), done.has("other")))
        .containsExactly(true, true, false);
    assertThatThrownBy(() -> done.get("silent", String.class))
        .hasMessageContaining("has no answer");
    assertThatThrownBy(() -> done.get("big", String.class)).hasMessageContaining("512 KiB");
  }

  @Test
  void aStepSaysHowItIsUndoneAndWhyItMayDoWithoutADatabase() {
    Step<String, String> step = Step.of("a", String.class, String.class, (command, _) -> command);

    assertThatThrownBy(() -> step.check(true)).hasMessageContaining("how it is undone");
    assertThatThrownBy(() -> step.nothingToUndo().check(false)).hasMessageContaining("no database");
    assertThatThrownBy(() -> step.cannotBeUndone().outside().check(true))
        .hasMessageContaining("needs an undo");
  }

  @Test
  void aServiceDoesNotPretendToUndoWhatItCannot() throws Exception {
    JdbcDataSource source = new JdbcDataSource();
    source.setURL("jdbc:h2:mem:steps");
    try (Connection kept = source.getConnection();
        Statement statement = kept.createStatement()) {
      statement.execute(Fence.ddl("H2"));
      Step<String, String> step = Step.of("a", String.class, String.class, (command, _) -> command);
      StepParticipant service =
          new StepParticipant(
              step.cannotBeUndone(), Optional.of(LocalTransactions.of(source)), Jackson.PAYLOADS);
      String command =
          "{\"id\":\"%s\",\"action\":\"%s\",\"place\":\"before-pivot\",\"command\":\"x\"%s}";
      String undo = command.formatted("2", "undo", ",\"answer\":1");

      assertThat(service.answer(attempt(command.formatted("1", "do", ""))).members())
          .contains("refused", "make it the pivot");
      assertThatThrownBy(() -> service.answer(attempt(undo)))
          .hasMessageContaining("another database");
    }
  }

  private static StepAttempt attempt(String command) {
    return new StepAttempt(JsonMembers.of(command), "broker");
  }
}

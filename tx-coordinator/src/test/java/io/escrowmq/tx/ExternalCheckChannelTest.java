package io.escrowmq.tx;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.tx.requests.CheckChannel;
import io.escrowmq.tx.requests.DecisionMaker;
import io.escrowmq.tx.requests.ExternalCheck;
import io.escrowmq.tx.requests.ExternalCheck.Answer;
import io.escrowmq.tx.requests.HalfOutcome;
import io.escrowmq.tx.requests.TxHandle;
import io.escrowmq.tx.rules.CheckPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Checks outside: they decide like everybody else, and trouble with one is its own. */
final class ExternalCheckChannelTest {

  private static final String OUTSIDE = "outside";

  private final FakeCheck check = new FakeCheck();
  private final ManualTimeSource pauses = new ManualTimeSource();
  private final Scene scene =
      new Scene(
          CheckPolicy.DEFAULT,
          members -> new ExternalCheckChannel(Map.of(OUTSIDE, check), members, pauses));

  @AfterEach
  void close() {
    scene.close();
  }

  @Test
  void anAnswerDecidesAndIsAuditedWithTheWayItCame() {
    TxHandle commit = prepared("c");
    TxHandle rollback = prepared("r");
    check.answers.put(commit, new Answer.Decided(Decision.COMMIT));
    check.answers.put(rollback, new Answer.Decided(Decision.ROLLBACK));
    pass(Duration.ofSeconds(6));

    assertThat(scene.visibleKeys(Scene.QUEUE)).containsExactly("c");
    assertThat(scene.audits("DECIDED"))
        .hasSize(2)
        .allMatch(it -> it.contains("\"by\":\"HTTP_CHECK\",\"identity\":\"the-check\""));
    assertThat(scene.figure("transaction-checks-answered-total")).isEqualTo(2);
    assertThat(scene.end(commit, OUTSIDE, Decision.ROLLBACK, DecisionMaker.member("p", "", false)))
        .isEqualTo(Scene.conflict(Decision.COMMIT));
  }

  @Test
  void unknownIsAskedAgainByTheRulesAndCounted() {
    TxHandle handle = prepared("k");
    pass(Duration.ofSeconds(6));
    assertThat(scene.attributes(handle).attempts()).isEqualTo(1);
    assertThat(scene.hold(handle).wakeAtMs()).isEqualTo(scene.time.nowMs() + 30_000);
  }

  @Test
  void whoWantsToBeAskedLaterIsAskedLater() {
    TxHandle handle = prepared("k");
    check.answers.put(handle, new Answer.Later(Duration.ofMinutes(10)));
    pass(Duration.ofSeconds(6));
    assertThat(scene.hold(handle).wakeAtMs()).isEqualTo(scene.time.nowMs() + 600_000);
    check.answers.put(handle, new Answer.Later(Duration.ofDays(400)));
    pass(Duration.ofMinutes(10));
    assertThat(scene.hold(handle).wakeAtMs())
        .isEqualTo(scene.time.nowMs() + Duration.ofDays(1).toMillis());
  }

  @Test
  void aCheckThatIsAwayForADayCountsNothingAndSettlesAllWhenItIsBack() {
    List<TxHandle> handles = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      handles.add(prepared("k" + i));
    }
    check.away = true;
    for (int i = 0; i < 24 * 12; i++) {
      pass(Duration.ofMinutes(5));
    }
    assertThat(handles).allMatch(handle -> scene.attributes(handle).attempts() == 0);
    // Left alone for a minute at most, it was not asked for each transaction each time.
    assertThat(check.asked).isLessThan(24 * 12 * 4);

    check.away = false;
    check.otherwise = new Answer.Decided(Decision.COMMIT);
    for (int i = 0; i < 60; i++) {
      pass(Duration.ofSeconds(5));
    }
    assertThat(scene.visible(Scene.QUEUE)).hasSize(50);
  }

  @Test
  void aSlowCheckDelaysNoOtherGroup() {
    List<CompletableFuture<Answer>> waiting = new ArrayList<>();
    check.slow = Optional.of(waiting);
    for (int i = 0; i < 100; i++) {
      prepared("slow" + i);
    }
    TxHandle other = scene.prepared("other");
    scene.producers.join(Scene.GROUP, "sender");
    scene.time.advance(Duration.ofSeconds(6));
    CompletionStage<Void> run = scene.coordinator().runDue(scene.time.nowMs());

    assertThat(waiting).hasSize(check.maxConcurrent());
    assertThat(scene.producers.deliveredFor(other)).isEqualTo(1);
    waiting.forEach(it -> it.complete(new Answer.Decided(Decision.COMMIT)));
    Scene.await(run);
    assertThat(scene.visible(Scene.QUEUE)).hasSize(check.maxConcurrent());
  }

  @Test
  void aCheckThatNeverAnswersGetsItsQuestionsAgain() {
    try (Scene impatient =
        new Scene(
            CheckPolicy.DEFAULT,
            members ->
                new ExternalCheckChannel(
                    Map.of(OUTSIDE, check), members, pauses, Duration.ofMillis(20)))) {
      check.slow = Optional.of(new ArrayList<>());
      for (int i = 0; i < check.maxConcurrent(); i++) {
        impatient.prepare(impatient.half(OUTSIDE, "sender", Scene.QUEUE, "k" + i, 0));
      }
      // Settled means that no question is under way any more.
      impatient.pass(Duration.ofSeconds(6));
      assertThat(check.asked).isPositive();
      assertThat(impatient.figure("transaction-checks-answered-total")).isZero();

      check.slow = Optional.empty();
      check.otherwise = new Answer.Decided(Decision.COMMIT);
      pauses.advance(Duration.ofMinutes(1));
      for (int i = 0; i < 12; i++) {
        impatient.pass(Duration.ofSeconds(5));
      }
      assertThat(impatient.visible(Scene.QUEUE)).hasSize(check.maxConcurrent());
    }
  }

  @Test
  void groupsWithoutACheckAreAskedAsEver() {
    TxHandle handle = scene.prepared("k");
    pass(Duration.ofSeconds(6));
    assertThat(scene.attributes(handle).attempts()).isZero();
    scene.producers.join(Scene.GROUP, "sender");
    scene.coordinator().memberArrived(Scene.GROUP);
    pass(Duration.ofSeconds(1));
    assertThat(scene.producers.deliveredFor(handle)).isEqualTo(1);
    assertThat(check.asked).isZero();
  }

  /** The clock of the scene is not there yet when the way to the check is made. */
  private void pass(Duration duration) {
    pauses.advance(duration);
    scene.pass(duration);
  }

  private TxHandle prepared(String key) {
    return ((HalfOutcome.Prepared)
            scene.prepare(scene.half(OUTSIDE, "sender", Scene.QUEUE, key, 0)))
        .handle();
  }

  private static final class FakeCheck implements ExternalCheck {
    private final Map<TxHandle, Answer> answers = new HashMap<>();
    private Answer otherwise = new Answer.Unknown();
    private Optional<List<CompletableFuture<Answer>>> slow = Optional.empty();
    private boolean away;
    private int asked;

    @Override
    public DecisionMaker.Kind kind() {
      return DecisionMaker.Kind.HTTP_CHECK;
    }

    @Override
    public String name() {
      return "the-check";
    }

    @Override
    public int maxConcurrent() {
      return 8;
    }

    @Override
    public CompletionStage<Answer> checkBack(CheckChannel.CheckRequest checkRequest) {
      asked++;
      if (away) {
        return CompletableFuture.failedFuture(new IllegalStateException("away"));
      }
      CompletableFuture<Answer> answer = new CompletableFuture<>();
      if (slow.isPresent()) {
        slow.get().add(answer);
      } else {
        answer.complete(answers.getOrDefault(checkRequest.handle(), otherwise));
      }
      return answer;
    }

    @Override
    public void close() {
      // Nothing is open.
    }
  }
}

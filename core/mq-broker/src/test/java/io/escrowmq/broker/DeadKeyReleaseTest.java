package io.escrowmq.broker;

import static io.escrowmq.broker.DeadKeyFixture.ORDERS;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.PopFixture.Got;
import io.escrowmq.broker.letters.DeadLetterChange.Move;
import io.escrowmq.broker.letters.DeadLetterChange.Purge;
import io.escrowmq.broker.letters.DeadLetterChange.ResendToGroup;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The message a1 is dead, and a2 and a3 wait for it. */
final class DeadKeyReleaseTest {

  private static final QueueId LETTERS = new QueueId("%DLQ%g", 0);
  private static final ResendToGroup RESEND = new ResendToGroup(false);

  @AutoClose private final DeadKeyFixture group = new DeadKeyFixture();
  private final BrokerFixture fixture = group.fixture;

  @BeforeEach
  void block() {
    group.send("a1", "a2", "a3");
    group.failUntilDead();
    group.send("b1");
    assertThat(group.consume()).containsExactly("b1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theKeyContinuesOnlyAfterTheResentCopyHasSucceeded(boolean restart) {
    group.change(RESEND, 0);
    restartIf(restart);
    List<Got> copy = group.pop();
    assertThat(PopFixture.bodies(copy)).containsExactly("a1");
    group.change(new Purge(), 0);
    restartIf(restart);
    assertThat(group.pop()).isEmpty();

    group.member.ackAll(copy);
    restartIf(restart);

    assertThat(group.consume()).containsExactly("a2", "a3");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCopyThatDiesAgainKeepsTheKeyWaitingForItsLetter(boolean restart) {
    group.change(RESEND, 0);
    group.failUntilDead();
    restartIf(restart);
    assertThat(fixture.bodies(LETTERS.topic(), 0)).containsExactly("a1", "a1");
    assertThat(group.pop()).isEmpty();

    group.change(RESEND, 1);

    assertThat(group.consume()).containsExactly("a1", "a2", "a3");
  }

  @Test
  void aSkippedCopyIsFinished() {
    group.change(RESEND, 0);
    group.fail(group.pop().getFirst(), 60_000);

    assertThat(group.admin().groups().skip("g", new QueueId("%RETRY%g+orders", 0), 0, false))
        .isTrue();

    assertThat(group.consume()).containsExactly("a2", "a3");
  }

  @ParameterizedTest
  @CsvSource({
    "purged,false",
    "purged,true",
    "moved,false",
    "expired,false",
    "expired,true",
    "deleted,false",
    "deleted,true"
  })
  void theKeyContinuesWhenItsLetterIsGone(String how, boolean restart) {
    fixture.topic("parked", 1);
    switch (how) {
      case "purged" -> group.change(new Purge(), 0);
      case "moved" -> group.change(new Move("parked"), 0);
      case "expired" -> StoreWrites.atomic(fixture.storage, new Mutation.Trim(LETTERS, 1));
      default -> fixture.broker.topics().delete(LETTERS.topic());
    }
    restartIf(restart);

    assertThat(group.consume()).containsExactly("a2", "a3");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theKeyContinuesWhenItsLetterIsGoneBeforeAnyPassHasReadIt(boolean deleted) {
    group.send("c1", "c2");
    group.fail(group.pop().getFirst(), 1);
    group.fail(group.pop().getFirst(), 1);

    if (deleted) {
      fixture.broker.topics().delete(LETTERS.topic());
    } else {
      group.change(new Purge(), 0, 1);
    }

    assertThat(group.consume()).containsExactlyInAnyOrder("a2", "a3", "c2");
  }

  @Test
  void theKeyContinuesOnceAHandlerHasConsumedItsLetter() {
    group.send("c1", "c2");
    group.failUntilDead();
    PopFixture handler = new PopFixture(fixture, "g-dead-letters", LETTERS.topic());
    List<Got> letters = handler.pop(2, 60_000);
    assertThat(group.pop()).isEmpty();

    handler.ack(letters.getLast());
    assertThat(group.consume()).containsExactly("c2");

    var _ =
        BrokerFixture.get(
            handler.door().leases().giveUp("g-dead-letters", letters.getFirst().delivery()));
    assertThat(group.pop()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplayTakesThePlaceOfTheLetter(boolean resentBefore) {
    if (resentBefore) {
      group.change(RESEND, 0);
    }
    reset(0);
    fixture.pass(Duration.ofMinutes(1));

    assertThat(group.consume()).containsExactly("a1", "b1", "a2", "a3");
  }

  @Test
  void aReplayedMessageThatWaitsForItsKeyDoesNotWaitForItsOwnLetter() {
    group.send("c1", "c2", "c3");
    group.member.ackAll(group.pop());
    group.failUntilDead();

    reset(4);

    assertThat(group.consume()).containsExactly("c1", "c2", "c3");
  }

  @Test
  void aReplayThatFailsAgainBlocksTheKeyAgain() {
    reset(0);
    group.failUntilDead();
    fixture.pass(Duration.ofMinutes(1));
    assertThat(group.pop()).isEmpty();

    group.change(new Purge(), 1);

    assertThat(group.consume()).containsExactly("a2", "a3");
  }

  @Test
  void aReplayThatOmitsTheMessageLeavesTheKeyBlocked() {
    reset(0);
    fixture.pass(Duration.ofSeconds(1));
    reset(1);
    fixture.pass(Duration.ofMinutes(1));
    assertThat(group.consume()).containsExactly("b1");

    group.change(RESEND, 0);

    assertThat(group.consume()).containsExactly("a1", "a2", "a3");
  }

  @Test
  void theLettersOfOneKeyThatAreResentTogetherRunInTheirOrder() {
    group.send("c1", "c2");
    for (int i = 0; i < 2; i++) {
      var _ =
          BrokerFixture.get(
              group.member.door().leases().giveUp("g", group.pop().getFirst().delivery()));
    }
    group.change(RESEND, 2, 1);

    List<Got> first = group.pop();
    assertThat(PopFixture.bodies(first)).containsExactly("c1");
    group.fail(first.getFirst(), 1);
    assertThat(group.consume()).containsExactly("c1", "c2");
  }

  @Test
  void retentionKeepsALetterOnlyWhileMessagesWaitForIt() {
    fixture.letExpire(TopicNames.groupOf(LETTERS.topic()));
    group.send("c1");
    group.failUntilDead();
    group.change(new Purge(), 0);
    group.send("d1");
    assertThat(group.consume()).containsExactly("a2", "d1", "a3");
    group.send("e1");
    group.failUntilDead();
    passDays(2);
    group.send("e2");
    assertThat(group.pop()).isEmpty();

    passDays(2);

    assertThat(fixture.bodies(ORDERS.topic(), 0)).containsExactly("e2");
    assertThat(fixture.bodies(LETTERS.topic(), 0)).containsExactly("e1");
    group.send("c2");
    assertThat(group.consume()).containsExactly("c2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"1", "96"})
  void aDeadLetterTopicsOwnLimitSparesTheLetterForWhichMessagesWait(String hours) {
    group.send("c1");
    group.failUntilDead();
    limit(LETTERS.topic(), hours);
    passDays(5);
    assertThat(group.pop()).isEmpty();

    group.change(RESEND, 0);

    assertThat(group.consume()).containsExactly("a1", "a2", "a3");
    passDays(1);
    assertThat(fixture.bodies(LETTERS.topic(), 0)).isEmpty();
  }

  private void limit(String topic, String hours) {
    fixture
        .broker
        .topics()
        .createOrUpdate(new TopicConfig(topic, 1, 1, 6, 0, false, Map.of("reserve.time", hours)));
  }

  private void passDays(int days) {
    fixture.time.advance(Duration.ofDays(days));
    fixture.pass(Duration.ofMinutes(5));
  }

  private void reset(long offset) {
    fixture.broker.operations().groups().progress().move("g", Map.of(ORDERS, offset));
  }

  private void restartIf(boolean restart) {
    if (restart) {
      fixture.restart();
    }
  }
}

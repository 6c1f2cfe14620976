package io.escrowmq.broker;

import static io.escrowmq.broker.BrokerFixture.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.letters.DeadLetterChange;
import io.escrowmq.broker.recovery.QuarantineDecision;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Letter;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Order;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A restored sender repeats messages that the group has given up, and a handler has refunded. */
final class RepeatedLettersTest extends QuarantineFixture {

  private static final QueueId LETTERS = new QueueId("%DLQ%" + GROUP, 0);
  private static final QueueId RETRIES = new QueueId("%RETRY%" + GROUP, 0);

  @BeforeEach
  void readRetries() {
    broker.get().topics().createOrUpdate(TopicConfig.of(RETRIES.topic(), 1));
    assertThat(consume(GROUP, RETRIES)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"PULL, 0", "PULL, 86400000", "POP, 86400000"})
  void aRefundedMessageIsNotCredited(Mode mode, long keepMs) {
    bank.keepMs = keepMs;
    bank.start("bank");
    bank.send("a1", "b1");
    giveUpAll();
    assertThat(consume("refunds", LETTERS)).containsExactly("a1", "b1");
    receiver.mode = mode;

    bank.startRestored(0);
    bank.send("a1", "c1");
    receiver.consume();
    pass(20);
    fixture.restart();
    bank.send("b1", "d1");
    pass(2);

    assertThat(receiver.credits).containsExactly("c1", "d1");
    assertThat(fixture.messages(LETTERS)).hasSize(2);
  }

  @Test
  void aPurgedLetterStaysRefundedThroughTwoRestores() {
    bank.send("a1");
    giveUpAll();
    consume("refunds", LETTERS);
    change(new DeadLetterChange.Purge());

    for (String marker : List.of("b1", "c1")) {
      bank.startRestored(0);
      bank.send("a1", marker);
      pass(20);
    }

    assertThat(receiver.credits).containsExactly("b1", "c1");
  }

  @Test
  void aRefundedMessageIsNotCreditedAtTheReturnOfTheOriginalDatabase() {
    bank.send("a1");
    pass(1);
    bank.startRestored(0);
    bank.send("a1");
    pass(20);
    bank.send("b1");
    giveUpAll();
    assertThat(consume("refunds", LETTERS)).containsExactly("b1");

    bank.start("bank");
    bank.send("b1", "c1");
    pass(2);

    assertThat(receiver.credits).containsExactly("a1", "c1");
  }

  @Test
  void aLastAttemptThatFailsAfterTheRestoreCounts() {
    bank.send("a1");
    List<Message> running = pull(GROUP, QUEUE);
    bank.startRestored(0);
    bank.send("a1", "b1");

    giveUp(running);
    receiver.consume();

    assertThat(receiver.credits).containsExactly("b1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theLetterStaysOpenAndItsResendIsDelivered(boolean hasHandler) {
    bank.send("a1");
    giveUpAll();
    if (hasHandler) {
      consume("logs", LETTERS);
    }
    bank.startRestored(0);
    pass(1);
    bank.send("a1");
    pass(20);
    assertThat(receiver.credits).isEmpty();
    assertThat(fixture.broker.operations().messageAdmin().deadLetters().open(LETTERS, 0, 1).count())
        .isEqualTo(1);

    change(new DeadLetterChange.ResendToGroup(false));

    assertThat(consume(GROUP, RETRIES)).containsExactly("a1");
  }

  @Test
  void aCopyIsDeliveredIfAnOperatorHasDiscardedTheLettersResend() {
    bank.send("a1");
    giveUpAll();
    bank.startRestored(0);
    pass(20);
    change(new DeadLetterChange.ResendToGroup(false));
    assertThat(consume(GROUP, RETRIES)).isEmpty();
    events()
        .decide(
            event(RecoveryKind.SENDER_REWOUND).id(),
            QuarantineDecision.all(QuarantineDecision.Action.DISCARD));

    bank.send("a1");
    pass(4);

    assertThat(receiver.credits).containsExactly("a1");
  }

  @Test
  void otherGroupsAndOtherSendersAreNotAffected() {
    bank.send("a1");
    shop.send("b1");
    giveUpAll();
    assertThat(consume("audit", QUEUE)).containsExactly("a1", "b1");

    bank.startRestored(0);
    bank.send("a1");
    shop.send("b1");

    assertThat(consume(GROUP, QUEUE)).containsExactly("b1");
    assertThat(consume("audit", QUEUE)).containsExactly("a1", "b1");
  }

  @Test
  void theRowsEndWithTheRestore() {
    bank.send("a1");
    giveUpAll();
    bank.startRestored(0);
    bank.send("a1");
    pass(20);
    assertThat(rows()).singleElement().asString().matches("letter@credits@\\w{32}@\\w{12}_\\w+");

    fixture.time.advance(Duration.ofDays(31));
    fixture.restart();
    fixture.pass(Duration.ofHours(1));

    assertThat(rows()).isEmpty();
  }

  @Test
  void aCopyOnAnotherShardIsNotCredited() {
    try (CatalogCluster cluster = new CatalogCluster(2)) {
      cluster.settle();
      cluster
          .catalog()
          .change(draft ->
              draft.updateTopic(
                  QUEUE.topic(),
                  _ -> TopicConfig.of(QUEUE.topic(), 1),
                  Optional.of(Set.of(0, 1)),
                  Long.MAX_VALUE));
      cluster.settle();
      broker = () -> cluster.broker(1);
      assertThat(consume(GROUP, QUEUE)).isEmpty();
      broker = () -> cluster.broker(0);
      bank.start("bank");
      bank.send("a1", "b1");
      giveUpAll();
      cluster.settle();
      assertThat(consume("refunds", LETTERS)).containsExactly("a1", "b1");

      bank.startRestored(0);
      broker = () -> cluster.broker(1);
      bank.start("bank");
      bank.send("a1", "c1");
      assertThat(consume(GROUP, QUEUE)).containsExactly("c1");

      bank.send("b1", "d1");
      cluster.stop(1);
      cluster.start(1);
      cluster.settle();
      assertThat(consume(GROUP, QUEUE)).containsExactly("d1");
    }
  }

  private List<String> rows() {
    return TableScan.all(
            fixture.storage.tables(), "inbox-checkpoints", Bytes.utf8("letter@" + GROUP))
        .stream()
        .map(it -> it.key().asUtf8())
        .toList();
  }

  private void giveUpAll() {
    giveUp(pull(GROUP, QUEUE));
  }

  private void giveUp(List<Message> messages) {
    for (Message message : messages) {
      var request = new SendBackRequest(GROUP, message.position(), "", -1, OptionalInt.empty());
      get(broker.get().sending().sendBack(request));
    }
  }

  private List<String> consume(String group, QueueId queue) {
    return pull(group, queue).stream().map(SampleMessages::textOf).toList();
  }

  private List<Message> pull(String group, QueueId queue) {
    long offset = broker.get().offsets().committed(group, queue, false).orElse(0);
    var request = BrokerFixture.pull(new FakeConnection(group), queue, offset, 0, "*", group);
    try (PullAnswer answer = get(broker.get().consuming().pull(request))) {
      broker.get().offsets().commit(group, queue, answer.nextOffset());
      return answer.messages().stream().map(Message::copy).toList();
    }
  }

  /** Changes the first letter, even if a handler has it. */
  private void change(DeadLetterChange.Operation operation) {
    Order order = new Order(GROUP, List.of(new Letter(0, 0)), false, "ann", "");
    var change = new DeadLetterChange(order, operation, false, false, true);
    assertThat(BrokerAdmin.of(broker.get()).deadLetters().change(change).count()).isEqualTo(1);
  }
}

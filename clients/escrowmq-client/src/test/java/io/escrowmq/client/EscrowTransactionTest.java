package io.escrowmq.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.escrowmq.client.EscrowException.Kind;
import java.util.List;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.topic.TopicValidator;
import org.junit.jupiter.api.Test;

/**
 * Tests which requests a transaction sends to which broker, and which calls remain possible after a
 * failure.
 */
final class EscrowTransactionTest {

  private final ScriptedBroker brokers =
      new ScriptedBroker()
          .topic("debits", "a", 4)
          .topic("debits", "b", 4)
          .topic("credits", "a", 4)
          .topic("credits", "b", 4)
          .topic("only-a", "a", 1);

  @Test
  void messagesAreNumberedAndTheCommitNamesThem() throws EscrowException {
    EscrowTransaction transaction = open("t-1");
    assertThat(transaction.transactionId()).isEmpty();
    transaction.send(message("debits"));
    transaction.send(message("credits"));
    transaction.commit();

    assertThat(transaction.transactionId()).contains(ScriptedBroker.ID);
    assertThat(brokers.of(TransactionCodes.OPEN_TRANSACTION))
        .singleElement()
        .satisfies(call -> {
          assertThat(call.field("producerGroup")).isEqualTo("g");
          assertThat(call.field("transactionKey")).isEqualTo("t-1");
        });
    assertThat(brokers.of(TransactionCodes.ADD_TO_TRANSACTION))
        .extracting(call -> call.field("sequence") + " " + call.field("topic"))
        .containsExactly("0 debits", "1 credits");
    assertThat(brokers.of(TransactionCodes.DECIDE_TRANSACTION))
        .singleElement()
        .satisfies(call -> {
          assertThat(call.field("decision")).isEqualTo("COMMIT");
          assertThat(call.field("messages")).isEqualTo("0-1");
          assertThat(call.field("transactionId")).isEqualTo(ScriptedBroker.ID);
        });
    assertThat(brokers.calls).extracting(ScriptedBroker.Call::broker).containsOnly(homeOf("t-1"));
  }

  @Test
  void messagesThatAreAddedAtOnceLookEachTopicUpOnce() throws EscrowException {
    brokers.topic(TopicValidator.AUTO_CREATE_TOPIC_KEY_TOPIC, "a", 1);
    open("t-1").sendAll(List.of(message("new"), message("debits"), message("new")));

    assertThat(brokers.lookUps)
        .containsExactly("new", TopicValidator.AUTO_CREATE_TOPIC_KEY_TOPIC, "debits");
  }

  @Test
  void aRehearsalTakesMessagesAndADecision() throws EscrowException {
    EscrowTransaction transaction = new EscrowTransaction(new WarmUpTransport(), "g", "t-1");
    transaction.sendAll(List.of(message("debits"), message("credits")));
    transaction.commit();

    assertThat(transaction.transactionId()).isPresent();
  }

  @Test
  void theFirstMessagesOpenTheTransactionWhereTheBrokerCan() throws EscrowException {
    brokers.opensByAdding();
    EscrowTransaction transaction = open("t-1");
    transaction.sendAll(List.of(message("debits"), message("credits")));
    transaction.send(message("debits"));
    transaction.commit();

    assertThat(brokers.of(TransactionCodes.OPEN_TRANSACTION)).isEmpty();
    assertThat(brokers.of(TransactionCodes.ADD_TO_TRANSACTION))
        .extracting(call ->
            call.field("sequence") + call.field("transactionKey") + call.field("transactionId"))
        .containsExactly("0t-1", "1t-1", "2" + ScriptedBroker.ID);
    assertThat(brokers.of(TransactionCodes.DECIDE_TRANSACTION))
        .extracting(call -> call.field("transactionId") + " " + call.field("messages"))
        .containsExactly(ScriptedBroker.ID + " 0-2");
  }

  @Test
  void whatMayBeHeldWithoutAnAnswerIsRolledBack() throws EscrowException {
    brokers.opensByAdding().fail(TransactionCodes.ADD_TO_TRANSACTION, Kind.OUTCOME_UNKNOWN);
    EscrowTransaction transaction = open("t-1");
    assertThatExceptionOfType(EscrowException.class)
        .isThrownBy(() -> transaction.send(message("debits")));
    transaction.rollback();

    assertThat(brokers.of(TransactionCodes.DECIDE_TRANSACTION))
        .extracting(call -> call.field("transactionId") + " " + call.field("decision"))
        .containsExactly(ScriptedBroker.ID + " ROLLBACK");
  }

  @Test
  void aKeyComesToTheSameBrokerAgain() throws EscrowException {
    for (int i = 0; i < 20; i++) {
      open("t-" + i).send(message("debits"));
      open("t-" + i).send(message("credits"));
    }
    assertThat(brokers.of(TransactionCodes.OPEN_TRANSACTION))
        .hasSize(40)
        .allSatisfy(
            call -> assertThat(call.broker()).isEqualTo(homeOf(call.field("transactionKey"))));
    assertThat(brokers.of(TransactionCodes.OPEN_TRANSACTION))
        .as("both brokers have some")
        .extracting(ScriptedBroker.Call::broker)
        .contains("a", "b");
  }

  @Test
  void theFirstOrderingKeyChoosesBrokerAndQueue() throws EscrowException {
    for (int i = 0; i < 8; i++) {
      brokers.calls.clear();
      String orderingKey = "account-" + i;
      // As SelectMessageQueueByHash of the official client does, over the queues of all brokers.
      int chosen = Math.abs(orderingKey.hashCode() % 8);
      open("t").send(message("debits"), orderingKey);

      ScriptedBroker.Call added = brokers.of(TransactionCodes.ADD_TO_TRANSACTION).get(0);
      assertThat(added.broker()).isEqualTo(chosen < 4 ? "a" : "b");
      assertThat(added.field("queueId")).isEqualTo("" + chosen % 4);
      assertThat(added.field("properties")).contains(orderingKey);
    }
  }

  @Test
  void anOrderingKeyOfAnotherBrokerIsRefusedAndOnlyARollbackIsLeft() throws EscrowException {
    EscrowTransaction transaction = open("t");
    transaction.send(message("debits"), keyOf("a"));
    assertThatExceptionOfType(EscrowException.class)
        .isThrownBy(() -> transaction.send(message("credits"), keyOf("b")))
        .satisfies(e -> assertThat(e.kind()).isEqualTo(Kind.OTHER_BROKER))
        .withMessageContaining("belongs to broker b");

    assertThatIllegalStateException().isThrownBy(transaction::commit);
    assertThatIllegalStateException().isThrownBy(() -> transaction.send(message("debits")));
    assertThat(brokers.of(TransactionCodes.DECIDE_TRANSACTION)).isEmpty();
    transaction.rollback();
    assertThat(brokers.of(TransactionCodes.DECIDE_TRANSACTION))
        .extracting(call -> call.field("decision"))
        .containsExactly("ROLLBACK");
  }

  @Test
  void aTopicThatIsNotOnTheBrokerIsRefused() throws EscrowException {
    EscrowTransaction transaction = open("t");
    transaction.send(message("debits"), keyOf("b"));
    assertThatExceptionOfType(EscrowException.class)
        .isThrownBy(() -> transaction.send(message("only-a")))
        .satisfies(e -> assertThat(e.kind()).isEqualTo(Kind.OTHER_BROKER));
  }

  @Test
  void aTopicThatDoesNotExistGoesWhereTopicsAreCreated() throws EscrowException {
    assertThatExceptionOfType(EscrowException.class)
        .isThrownBy(() -> open("t").send(message("new")))
        .satisfies(e -> assertThat(e.kind()).isEqualTo(Kind.OTHER_BROKER))
        .withMessageContaining("new");
    assertThat(brokers.calls).isEmpty();

    brokers.topic(TopicValidator.AUTO_CREATE_TOPIC_KEY_TOPIC, "b", 8);
    open("t").send(message("new"));
    assertThat(brokers.of(TransactionCodes.ADD_TO_TRANSACTION))
        .singleElement()
        .satisfies(call -> {
          assertThat(call.broker()).isEqualTo("b");
          assertThat(call.field("queueId")).isEqualTo("-1");
          assertThat(call.field("defaultTopic"))
              .isEqualTo(TopicValidator.AUTO_CREATE_TOPIC_KEY_TOPIC);
        });
  }

  @Test
  void anAdditionWithoutAnswerLeavesOnlyTheRollback() throws EscrowException {
    EscrowTransaction transaction = open("t");
    brokers.fail(TransactionCodes.ADD_TO_TRANSACTION, Kind.OUTCOME_UNKNOWN);
    assertThatExceptionOfType(EscrowException.class)
        .isThrownBy(() -> transaction.send(message("debits")));
    brokers.recover();
    assertThatIllegalStateException()
        .isThrownBy(transaction::commit)
        .withMessageContaining("only a rollback");
    transaction.rollback();
  }

  @Test
  void aCommitWithoutAnswerMayBeRepeatedAndNothingElse() throws EscrowException {
    EscrowTransaction transaction = open("t");
    transaction.send(message("debits"));
    brokers.fail(TransactionCodes.DECIDE_TRANSACTION, Kind.OUTCOME_UNKNOWN);
    assertThatExceptionOfType(EscrowException.class)
        .isThrownBy(transaction::commit)
        .satisfies(e -> assertThat(e.kind()).isEqualTo(Kind.OUTCOME_UNKNOWN));
    brokers.recover();

    assertThatIllegalStateException().isThrownBy(transaction::rollback);
    assertThatIllegalStateException().isThrownBy(() -> transaction.send(message("debits")));
    transaction.commit();
    assertThat(brokers.of(TransactionCodes.DECIDE_TRANSACTION))
        .extracting(call -> call.field("decision") + " " + call.field("messages"))
        .containsExactly("COMMIT 0-0", "COMMIT 0-0");
  }

  @Test
  void anEmptyTransactionAsksNobody() throws EscrowException {
    open("t").commit();
    open("t").rollback();
    assertThat(brokers.calls).isEmpty();
  }

  private EscrowTransaction open(String key) {
    return new EscrowTransaction(brokers, "g", key);
  }

  private static Message message(String topic) {
    return new Message(topic, "body".getBytes(UTF_8));
  }

  /** Returns the broker, "a" or "b", that holds the transaction with this key. */
  private static String homeOf(String key) {
    return Math.floorMod(key.hashCode(), 2) == 0 ? "a" : "b";
  }

  /** Returns an ordering key whose queue is on the given broker. */
  private static String keyOf(String broker) {
    for (int i = 0; ; i++) {
      String key = "account-" + i;
      if (Math.abs(key.hashCode() % 8) < 4 == broker.equals("a")) {
        return key;
      }
    }
  }
}

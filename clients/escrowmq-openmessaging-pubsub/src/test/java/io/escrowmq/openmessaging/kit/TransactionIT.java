package io.escrowmq.openmessaging.kit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.openmessaging.api.Action;
import io.openmessaging.api.Consumer;
import io.openmessaging.api.GenericMessage;
import io.openmessaging.api.MessageListener;
import io.openmessaging.api.TransactionalResult;
import io.openmessaging.api.exception.OMSRuntimeException;
import io.openmessaging.api.exception.OMSTransactionException;
import io.openmessaging.api.transaction.GenericLocalTransactionChecker;
import io.openmessaging.api.transaction.GenericLocalTransactionExecuter;
import io.openmessaging.api.transaction.LocalTransactionChecker;
import io.openmessaging.api.transaction.LocalTransactionExecuter;
import io.openmessaging.api.transaction.TransactionProducer;
import io.openmessaging.api.transaction.TransactionStatus;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** {@code TransactionProducer}. */
final class TransactionIT {

  @RegisterExtension final Kit kit = new Kit();

  private final List<String> received = new CopyOnWriteArrayList<>();
  private final List<String> asked = new CopyOnWriteArrayList<>();

  private final LocalTransactionChecker unknowing = message -> TransactionStatus.Unknow;

  /** Creates a topic, with a consumer that records the topic's messages. */
  private String topic() {
    String topic = kit.topic(1);
    Consumer consumer = kit.started(kit.accessPoint().createConsumer(kit.group()));
    consumer.subscribe(
        topic,
        "*",
        (MessageListener)
            (message, context) -> {
              received.add(Kit.text(message));
              return Action.CommitMessage;
            });
    return topic;
  }

  /** Sends a marker to the topic's only queue, and checks the messages that came before it. */
  private void assertNothingElse(String topic, String... bodies) {
    Kit.send(kit.producer(), topic, "marker");
    await().atMost(Kit.AWAIT_TIMEOUT).until(() -> received.remove("marker"));
    assertThat(received).containsExactlyInAnyOrder(bodies);
  }

  private TransactionProducer producer(LocalTransactionChecker checker) {
    return kit.started(kit.accessPoint().createTransactionProducer(kit.group(), checker));
  }

  @Test
  void sendDecidesAsTheLocalTransactionDoes() {
    String topic = topic();
    TransactionProducer producer = producer(unknowing);
    LocalTransactionExecuter executer = (message, argument) -> (TransactionStatus) argument;

    assertThat(
            producer
                .send(
                    Kit.message(topic, "committed"), executer, TransactionStatus.CommitTransaction)
                .getMessageId())
        .isNotBlank();
    producer.send(
        Kit.message(topic, "rolled back"), executer, TransactionStatus.RollbackTransaction);

    Kit.awaitReceived(received, "committed");
    assertNothingElse(topic, "committed");
  }

  @Test
  void whatIsUnknownIsAskedUntilItIsKnown() {
    String topic = topic();
    TransactionProducer producer =
        producer(message -> {
          asked.add(message.getMsgID());
          return asked.size() < 3 ? TransactionStatus.Unknow : TransactionStatus.CommitTransaction;
        });
    LocalTransactionExecuter executer = (message, argument) -> TransactionStatus.Unknow;

    String id = producer.send(Kit.message(topic, "at last"), executer, "").getMessageId();

    Kit.awaitReceived(received, "at last");
    assertThat(asked).hasSizeGreaterThanOrEqualTo(3).containsOnly(id);
  }

  @Test
  void anExceptionOfTheLocalTransactionDecidesNothing() {
    String topic = topic();
    TransactionProducer producer = producer(message -> TransactionStatus.CommitTransaction);
    LocalTransactionExecuter executer =
        (message, argument) -> {
          throw new IllegalStateException("the database does not answer");
        };

    assertThatThrownBy(() -> producer.send(Kit.message(topic, "it was committed"), executer, ""))
        .isInstanceOf(IllegalStateException.class);

    Kit.awaitReceived(received, "it was committed");
  }

  @Test
  void prepareIsDecidedInASecondStepOnce() {
    String topic = topic();
    TransactionProducer producer = producer(unknowing);

    TransactionalResult committed = producer.prepare(Kit.message(topic, "committed"));
    TransactionalResult rolledBack = producer.prepare(Kit.message(topic, "rolled back"));
    assertNothingElse(topic);
    committed.commit();
    rolledBack.rollback();

    Kit.awaitReceived(received, "committed");
    assertThatThrownBy(rolledBack::commit).isInstanceOf(OMSTransactionException.class);
    assertNothingElse(topic, "committed");
    assertThat(committed.getTopic()).isEqualTo(topic);
  }

  @Test
  void anotherProducerOfTheGroupIsAskedWhenOneIsGone() {
    String topic = topic();
    Properties group = kit.group();
    TransactionProducer doomed = kit.accessPoint().createTransactionProducer(group, unknowing);
    doomed.start();
    doomed.prepare(Kit.message(topic, "left behind"));
    doomed.shutdown();

    kit.started(
        kit.accessPoint()
            .createTransactionProducer(group, message -> TransactionStatus.CommitTransaction));

    Kit.awaitReceived(received, "left behind");
  }

  /** A local transaction and checker that records each text and commits. */
  private final class Texts
      implements GenericLocalTransactionExecuter<String>, GenericLocalTransactionChecker<String> {

    @Override
    public TransactionStatus execute(GenericMessage<String> message, Object argument) {
      asked.add("execute " + message.getValue() + argument);
      return TransactionStatus.Unknow;
    }

    @Override
    public TransactionStatus check(GenericMessage<String> message) {
      asked.add("check " + message.getValue());
      return TransactionStatus.CommitTransaction;
    }

    @Override
    public Class<String> payloadClass() {
      return String.class;
    }
  }

  @Test
  void checkersCanBeRegisteredForTopics() {
    String topic = topic();
    String other = topic();
    TransactionProducer producer = kit.accessPoint().createTransactionProducer(new Properties());
    Texts texts = new Texts();
    assertThat(producer.registerGenericLocalTransactionChecker(topic, texts)).isTrue();
    assertThat(
            producer.registerLocalTransactionChecker(
                other, message -> TransactionStatus.CommitTransaction))
        .isTrue();
    assertThat(producer.registerLocalTransactionChecker(other, unknowing)).isFalse();
    kit.started(producer);

    producer.send(Kit.message(topic, "generic"), texts, 1);
    producer.send(Kit.message(other, "plain"), texts, 2);

    Kit.awaitReceived(received, "generic", "plain");
    assertThat(Set.copyOf(asked))
        .containsExactlyInAnyOrder("execute generic1", "execute plain2", "check generic");
  }

  @Test
  void aCheckerForAllTopicsLeavesNoRoomForOthers() {
    TransactionProducer producer =
        kit.accessPoint().createTransactionProducer(kit.group(), unknowing);

    assertThat(producer.registerLocalTransactionChecker("any", unknowing)).isFalse();
    assertThat(producer.registerGenericLocalTransactionChecker("any", new Texts())).isFalse();
  }

  @Test
  void aProducerThatNobodyCouldAskDoesNotStart() {
    TransactionProducer producer = kit.accessPoint().createTransactionProducer(new Properties());

    assertThatThrownBy(producer::start)
        .isInstanceOf(OMSRuntimeException.class)
        .hasMessageContaining("GROUP_ID");
  }
}

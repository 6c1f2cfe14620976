package io.escrowmq.openmessaging.kit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.openmessaging.consumer.Consumer;
import io.openmessaging.exception.OMSTransactionException;
import io.openmessaging.message.Message;
import io.openmessaging.producer.Producer;
import io.openmessaging.producer.TransactionStateCheckListener;
import io.openmessaging.producer.TransactionalResult;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** {@code prepare}, {@code TransactionalResult} and {@code TransactionStateCheckListener}. */
final class TransactionIT {

  @RegisterExtension final Kit kit = new Kit();

  private Producer producer(String id, TransactionStateCheckListener listener) {
    return kit.started(kit.accessPoint("PRODUCER_ID", id).createProducer(listener));
  }

  private static TransactionalResult prepare(Producer producer, String queue, String body) {
    return producer.prepare(producer.createMessage(queue, body.getBytes(UTF_8)));
  }

  @Test
  void aPreparedMessageIsInvisibleUntilItIsCommitted() {
    String queue = kit.queue();
    Producer producer = producer(kit.name("shop"), (message, context) -> context.unknown());
    Consumer consumer = kit.consumer(queue);

    TransactionalResult result = prepare(producer, queue, "paid");
    assertThat(consumer.receive(Kit.A_WHILE)).isNull();
    result.commit();

    Message received = consumer.receive(Kit.SOON);
    assertThat(Kit.text(received)).isEqualTo("paid");
    assertThat(received.header().getMessageId()).isEqualTo(result.messageId());
    assertThat(received.extensionHeader().orElseThrow().getTransactionId())
        .isEqualTo(result.transactionId())
        .isNotBlank();
  }

  @Test
  void aRolledBackMessageIsNeverSeen() {
    String queue = kit.queue();
    Producer producer = producer(kit.name("shop"), (message, context) -> context.unknown());

    prepare(producer, queue, "never").rollback();
    Kit.send(producer, queue, "marker");

    assertThat(Kit.drain(kit.consumer(queue), 1)).containsExactly("marker");
  }

  @Test
  void aDecisionCanBeRepeatedAndNeverReversed() {
    String queue = kit.queue();
    Producer producer = producer(kit.name("shop"), (message, context) -> context.unknown());
    TransactionalResult committed = prepare(producer, queue, "once");
    TransactionalResult rolledBack = prepare(producer, queue, "never");
    committed.commit();
    rolledBack.rollback();

    committed.commit();
    rolledBack.rollback();

    assertThatThrownBy(committed::rollback)
        .isInstanceOf(OMSTransactionException.class)
        .hasMessageContaining("COMMIT");
    assertThatThrownBy(rolledBack::commit)
        .isInstanceOf(OMSTransactionException.class)
        .hasMessageContaining("ROLLBACK");
    assertThat(Kit.drain(kit.consumer(queue), 1)).containsExactly("once");
  }

  @Test
  void aProducerWithoutAListenerCannotPrepare() {
    Producer producer = kit.producer();

    assertThatThrownBy(() -> prepare(producer, kit.queue(), "nobody answers"))
        .isInstanceOf(OMSTransactionException.class)
        .hasMessageContaining("TransactionStateCheckListener");
  }

  @Test
  void anotherProducerOfTheIdIsAskedWhenAProcessIsGone() throws Exception {
    String queue = kit.queue();
    String id = kit.name("shop");
    Process doomed =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                DoomedProducer.class.getName(),
                kit.address(),
                id,
                queue)
            .inheritIO()
            .start();
    assertThat(doomed.waitFor(Kit.SOON, TimeUnit.MILLISECONDS)).isTrue();
    assertThat(doomed.exitValue()).isEqualTo(DoomedProducer.DIED);

    producer(
        id,
        (message, context) -> {
          if (Kit.text(message).equals("committed")) {
            context.commit();
          } else {
            context.rollback();
          }
        });

    assertThat(Kit.text(kit.consumer(queue).receive(Kit.SOON))).isEqualTo("committed");
    assertThat(Kit.drain(kit.consumer(queue))).isEmpty();
  }

  @Test
  void whoeverAnswersUnknownIsAskedAgain() {
    String queue = kit.queue();
    List<String> questions = new CopyOnWriteArrayList<>();
    Producer producer =
        producer(
            kit.name("shop"),
            (message, context) -> {
              questions.add(message.header().getMessageId() + message.header().getDestination());
              if (questions.size() < 3) {
                context.unknown();
              } else {
                context.commit();
              }
            });

    TransactionalResult result = prepare(producer, queue, "still going on");

    assertThat(Kit.text(kit.consumer(queue).receive(Kit.SOON))).isEqualTo("still going on");
    assertThat(questions).hasSizeGreaterThanOrEqualTo(3).containsOnly(result.messageId() + queue);
  }

  @Test
  void anAnswerAfterTheCheckIsRefused() {
    String queue = kit.queue();
    List<TransactionStateCheckListener.TransactionalContext> contexts =
        new CopyOnWriteArrayList<>();
    TransactionalResult result =
        prepare(
            producer(kit.name("shop"), (message, context) -> contexts.add(context)),
            queue,
            "too late");
    await().atMost(Kit.AWAIT_TIMEOUT).until(() -> contexts.size() > 1);

    assertThatThrownBy(contexts.get(0)::commit)
        .isInstanceOf(OMSTransactionException.class)
        .hasMessageContaining("within check()");
    result.rollback();
  }

  @Test
  void aPreparedMessageMayHaveADelay() {
    String queue = kit.queue();
    Producer producer = producer(kit.name("shop"), (message, context) -> context.unknown());
    Message message = producer.createMessage(queue, "later".getBytes(UTF_8));
    message.extensionHeader().orElseThrow().setDelayTime(1_000);

    producer.prepare(message).commit();

    assertThat(Kit.text(kit.consumer(queue).receive(Kit.SOON))).isEqualTo("later");
    assertThat(System.currentTimeMillis() - message.header().getBornTimestamp())
        .isGreaterThanOrEqualTo(900);
  }
}

package io.escrowmq.broker;

import static io.escrowmq.broker.BrokerFixture.codeOf;
import static io.escrowmq.broker.BrokerFixture.get;
import static io.escrowmq.spi.storage.MessageFormat.MAX_PROPERTIES_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.ServerPush.CheckTransaction;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An accepted message makes progress even if its properties leave no room for the broker's. */
final class FullPropertiesTest {
  private static final String DROPPED = "EMQ_DROPPED_PROPERTIES";

  /** The longest filler with which {@link #order} is accepted. */
  private static final int MAX_FILLER = MAX_PROPERTIES_BYTES - 88;

  @AutoClose private final BrokerFixture fixture = BrokerFixture.withDefaults();

  @BeforeEach
  void createTopicAndGroup() {
    fixture.topic("orders", 1);
    fixture.broker.operations().groups().createOrUpdate(GroupConfig.of("g", 1));
  }

  @Test
  void aSendBeyondTheLimitIsRefused() {
    assertThat(codeOf(() -> fixture.send(order("orders", MAX_FILLER + 1))))
        .isEqualTo(ErrorCode.MESSAGE_ILLEGAL);
    assertThat(codeOf(() -> fixture.send(order("%RETRY%g", 2 * MAX_FILLER))))
        .isEqualTo(ErrorCode.MESSAGE_ILLEGAL);
  }

  @Test
  void aPoppedMessageIsRetriedUnchangedAndThenBecomesADeadLetter() {
    fixture.send(order("orders", MAX_FILLER));
    PopFixture consumer = new PopFixture(fixture, "g", "orders");
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThat(consumer.pop(1, 10_000)).hasSize(1);
      fixture.pass(Duration.ofSeconds(11));
    }
    fixture.send("orders", "next");

    assertThat(PopFixture.bodies(consumer.pop(2, 10_000))).containsExactly("next");
    assertComplete(last("%DLQ%g"));
  }

  @Test
  void aMessageThatIsSentBackIsRetriedDeadLetteredAndResent() {
    fixture.send(order("orders", MAX_FILLER));
    sendBack(last("orders"));
    assertComplete(last("%RETRY%g"));
    sendBack(last("%RETRY%g"));
    assertComplete(last("%DLQ%g"));

    DeadLetterDesk desk = fixture.broker.operations().messageAdmin().deadLetters();
    fixture.broker.offsets().commit("g", new QueueId("%RETRY%g", 0), 1);
    desk.resend(
        new DeadLetterDesk.Order(
            "g", List.of(new DeadLetterDesk.Letter(0, 0)), false, "ann", "fixed"));
    assertComplete(fixture.messages("%RETRY%g", 0).get(1));
    assertThat(fixture.messages("orders", 0).getFirst().property("filler")).isPresent();
  }

  @Test
  void aTopicWithALongNameAcceptsOnlyMessagesWhoseCopiesAreComplete() {
    String topic = "t".repeat(127);
    fixture.topic(topic, 1);
    int filler = MAX_FILLER - 78;
    assertThat(codeOf(() -> fixture.send(order(topic, filler + 1))))
        .isEqualTo(ErrorCode.MESSAGE_ILLEGAL);

    fixture.send(order(topic, filler));
    sendBack(last(topic));
    sendBack(last("%RETRY%g"));

    assertThat(last("%DLQ%g").property("filler")).isPresent();
    assertThat(MessageOrigin.all(last("%DLQ%g"))).containsExactly(topic);
  }

  @Test
  void aCopyThatFitsKeepsAllProperties() {
    fixture.send(order("orders", MAX_FILLER - 200));
    sendBack(last("orders"));
    sendBack(last("%RETRY%g"));

    assertThat(last("%DLQ%g").property("filler")).isPresent();
    assertThat(last("%DLQ%g").property(DROPPED)).isEmpty();
  }

  /** Official clients do this after a failed send-back, and for ordered messages. */
  @ParameterizedTest
  @CsvSource({"0, %RETRY%g", "1, %DLQ%g"})
  void aConsumerCanSendItsOwnCopyToTheRetryTopic(int failures, String target) {
    fixture.send(
        order("%RETRY%g", MAX_FILLER)
            .property("ORIGIN_MESSAGE_ID", "F".repeat(32))
            .property("RECONSUME_TIME", "1")
            .property("MAX_RECONSUME_TIMES", "1")
            .property("MIN_OFFSET", "0")
            .property("MAX_OFFSET", "1000000")
            .property("CONSUME_START_TIME", "1600000000000")
            .property("DELAY", "3")
            .property("RETRY_TOPIC", "orders")
            .reconsumed(failures, 1));
    fixture.pass(Duration.ofSeconds(11));

    assertComplete(last(target));
  }

  @Test
  void aCheckBackHasAllPropertiesOfTheProducer() {
    FakeConnection producer = new FakeConnection("p");
    fixture.broker.groups().heartbeat(producer, BrokerFixture.producer("p", "producers"));
    fixture.send(order("orders", MAX_FILLER - 46).property("TRAN_MSG", "true"));

    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> {
          fixture.pass(Duration.ofSeconds(1));
          return !producer.pushes(CheckTransaction.class).isEmpty();
        });
    Message half = producer.pushes(CheckTransaction.class).getFirst().message();
    assertThat(MessageProperties.parse(half.propertiesText()).keySet())
        .contains("filler", "shop", "PGROUP", "TRAN_MSG");
  }

  private static Requests order(String topic, int fillerBytes) {
    return Requests.to(topic)
        .key("K")
        .property("shop", "7")
        .property("filler", "x".repeat(fillerBytes))
        .body("order");
  }

  private void sendBack(Message message) {
    SendBackRequest request =
        new SendBackRequest("g", message.position(), "", 1, OptionalInt.empty());
    get(fixture.broker.sending().sendBack(request));
    fixture.pass(Duration.ofSeconds(2));
  }

  private Message last(String topic) {
    return fixture.messages(topic, 0).getLast();
  }

  private static void assertComplete(Message copy) {
    assertThat(MessageProperties.parse(copy.propertiesText()).keySet())
        .contains("filler", "shop", "UNIQ_KEY")
        .doesNotContain(DROPPED);
    assertThat(copy.property("RETRY_TOPIC")).contains("orders");
  }
}

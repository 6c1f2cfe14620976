package io.escrowmq.protocol.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.aliyun.mq.http.MQClient;
import com.aliyun.mq.http.MQConsumer;
import com.aliyun.mq.http.MQProducer;
import com.aliyun.mq.http.MQTransProducer;
import com.aliyun.mq.http.common.AckMessageException;
import com.aliyun.mq.http.common.ServiceException;
import com.aliyun.mq.http.model.Message;
import com.aliyun.mq.http.model.TopicMessage;
import io.escrowmq.spi.protocol.security.Action;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Alibaba's SDK for Java, as it was published, with the name and the secret of a user. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class AlibabaSdkIT {

  private static final int AWAIT_TIMEOUT_SECONDS = 30;

  private final HttpFixture fixture = HttpFixture.withUsers();
  private final MQClient client = client("secret-of-ann");

  private MQClient client(String secret) {
    return new MQClient("http://127.0.0.1:" + fixture.address().getPort(), "ann", secret);
  }

  @AfterAll
  void close() {
    client.close();
    fixture.close();
  }

  private static TopicMessage message(String body) {
    return new TopicMessage(body.getBytes(UTF_8));
  }

  private static void assertRefused(String receipt, String code, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            AckMessageException.class,
            e -> {
              assertThat(e.getErrorMessages()).containsOnlyKeys(receipt);
              assertThat(e.getErrorMessages().get(receipt).getErrorCode()).isEqualTo(code);
            });
  }

  @Test
  void aMessageArrivesAsItWasSentUntilItIsAcknowledged() {
    TopicMessage message = message("17 € & <b>\r\n");
    message.setMessageTag("eu");
    message.setMessageKey("order-17");
    message.getProperties().put("shop", "7");
    TopicMessage sent = client.getProducer("instance", "paid").publishMessage(message);
    MQConsumer consumer = client.getConsumer("instance", "paid", "billing", "eu || us");
    Message received = consumer.consumeMessage(3, AWAIT_TIMEOUT_SECONDS).getFirst();
    assertThat(received.getMessageBodyString()).isEqualTo("17 € & <b>\r\n");
    assertThat(received.getMessageBodyMD5()).isEqualTo(sent.getMessageBodyMD5());
    assertThat(received.getMessageId()).isEqualTo(sent.getMessageId()).isNotEmpty();
    assertThat(received.getMessageTag()).isEqualTo("eu");
    assertThat(received.getMessageKey()).isEqualTo("order-17");
    assertThat(received.getProperties()).containsEntry("shop", "7");
    assertThat(received.getConsumedTimes()).isEqualTo(1);
    assertThat(received.getNextConsumeTime() - received.getFirstConsumeTime()).isEqualTo(300_000);
    String receipt = received.getReceiptHandle();
    assertRefused(
        "made up", "ReceiptHandleError", () -> consumer.ackMessage(List.of("made up", receipt)));
    consumer.ackMessage(List.of(receipt));
    assertThat(consumer.consumeMessage(3, 0)).as("what the SDK makes of that error").isNull();
  }

  @Test
  void messagesWithOneKeyComeInOrder() {
    MQProducer producer = client.getProducer("ordered");
    for (String body : List.of("1", "2", "3")) {
      TopicMessage message = message(body);
      message.setShardingKey("customer");
      assertThat(producer.publishMessage(message).getMessageId()).isNotEmpty();
    }
    MQConsumer consumer = client.getConsumer("ordered", "g");
    List<Message> first = consumer.consumeMessageOrderly(2, AWAIT_TIMEOUT_SECONDS);
    assertThat(first).extracting(Message::getMessageBodyString).containsExactly("1", "2");
    assertThat(first.getFirst().getShardingKey()).isEqualTo("customer");
    assertThat(consumer.consumeMessageOrderly(1, 0)).as("before they are done").isNull();
    consumer.ackMessage(first.stream().map(Message::getReceiptHandle).toList());
    assertThat(consumer.consumeMessageOrderly(2, AWAIT_TIMEOUT_SECONDS))
        .extracting(Message::getMessageBodyString)
        .containsExactly("3");
  }

  @Test
  void aMessageWaitsForItsTime() {
    TopicMessage message = message("later");
    long time = System.currentTimeMillis() + 1_500;
    message.setStartDeliverTime(time);
    assertThat(client.getProducer("later").publishMessage(message).getMessageId()).isNotEmpty();
    Message received =
        client.getConsumer("later", "g").consumeMessage(1, AWAIT_TIMEOUT_SECONDS).getFirst();
    assertThat(System.currentTimeMillis()).isGreaterThanOrEqualTo(time);
    assertThat(received.getStartDeliverTime()).isEqualTo(time);
  }

  @Test
  void bytesThatAreNoTextComeAsBase64() throws Exception {
    ApiClient other = fixture.client().as("ann", "secret-of-ann");
    Map<String, byte[]> bodies =
        Map.of("AP8=", new byte[] {0, (byte) 0xFF}, "YQc=", new byte[] {'a', 7});
    for (Map.Entry<String, byte[]> body : bodies.entrySet()) {
      assertThat(other.raw("messages?topic=bytes", body.getValue()).status()).isEqualTo(201);
      MQConsumer consumer = client.getConsumer("bytes", "g");
      Message received = consumer.consumeMessage(1, AWAIT_TIMEOUT_SECONDS).getFirst();
      assertThat(received.getMessageBodyString()).isEqualTo(body.getKey());
      assertThat(received.getProperties()).containsEntry("EMQ_BODY", "base64");
    }
  }

  private static String half(MQTransProducer producer, String body) {
    TopicMessage message = message(body);
    message.setTransCheckImmunityTime(1);
    return producer.publishMessage(message).getReceiptHandle();
  }

  @Test
  void aProducerDecidesAtOnceOrWhenItIsAsked() {
    MQTransProducer producer = client.getTransProducer("transfers", "shop");
    String committed = half(producer, "committed");
    producer.commit(committed);
    producer.commit(committed);
    assertRefused(committed, "TransactionConflict", () -> producer.rollback(committed));
    String forgotten = half(producer, "forgotten");
    assertRefused(
        forgotten,
        "ReceiptHandleError",
        () -> client.getTransProducer("others", "shop").rollback(forgotten));
    Message asked = producer.consumeHalfMessage(16, AWAIT_TIMEOUT_SECONDS).getFirst();
    assertThat(asked.getMessageBodyString()).isEqualTo("forgotten");
    assertThat(asked.getReceiptHandle()).isEqualTo(forgotten);
    assertThat(asked.getConsumedTimes()).isEqualTo(1);
    assertThat(producer.consumeHalfMessage(16, 1)).as("for ten seconds").isNull();
    producer.rollback(asked.getReceiptHandle());
    assertThat(client.getConsumer("transfers", "books").consumeMessage(16, AWAIT_TIMEOUT_SECONDS))
        .extracting(Message::getMessageBodyString)
        .containsExactly("committed");
  }

  @Test
  void anotherServiceCannotDiscardAHalfMessage() {
    MQTransProducer cards = client.getTransProducer("t", "cards");
    MQTransProducer loans = client.getTransProducer("t", "loans");
    String orphan = half(cards, "orphan");

    var _ = fixture.user("bob", Action.PUB);
    MQClient bob =
        new MQClient("http://127.0.0.1:" + fixture.address().getPort(), "bob", "secret-of-bob");
    try {
      MQTransProducer otherUser = bob.getTransProducer("t", "savings");
      String marker = half(otherUser, "marker");
      assertThat(otherUser.consumeHalfMessage(16, AWAIT_TIMEOUT_SECONDS))
          .extracting(Message::getReceiptHandle)
          .containsExactly(marker);
    } finally {
      bob.close();
    }

    assertThat(loans.consumeHalfMessage(16, AWAIT_TIMEOUT_SECONDS))
        .extracting(Message::getReceiptHandle)
        .containsExactly(orphan);
    loans.rollback(orphan);
    cards.commit(orphan);
    assertThat(client.getConsumer("t", "credit").consumeMessage(16, AWAIT_TIMEOUT_SECONDS))
        .extracting(Message::getMessageBodyString)
        .containsExactly("orphan");

    String neverPolled = half(cards, "declined");
    cards.rollback(neverPolled);
    assertRefused(neverPolled, "TransactionConflict", () -> cards.commit(neverPolled));
  }

  @Test
  void aWrongSecretIsNobodys() {
    MQClient stranger = client("guess");
    try {
      assertThatThrownBy(() -> stranger.getProducer("paid").publishMessage(message("x")))
          .isInstanceOfSatisfying(
              ServiceException.class,
              e -> assertThat(e.getErrorCode()).isEqualTo("SignatureDoesNotMatch"));
    } finally {
      stranger.close();
    }
  }
}

package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.RepeatableSends;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.messages.IdempotencyKey;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.StorageException;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A message whose sender tries again is stored once, in whatever order the tries arrive. */
final class RepeatedSendTest {

  private final BrokerFixture fixture = BrokerFixture.withDefaults();

  @BeforeEach
  void createTopic() {
    fixture.topic("orders", 1);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private static Requests paid() {
    return Requests.to("orders").key("U1").body("paid");
  }

  private CompletionStage<SendReceipt> begin(Requests message, boolean repeated) {
    return fixture.broker.sending().repeatable().send(message.build(), repeated);
  }

  private SendReceipt first(Requests message) {
    return BrokerFixture.get(begin(message, false));
  }

  private SendReceipt again(Requests message) {
    return BrokerFixture.get(begin(message, true));
  }

  @Test
  void aLaterTryGetsTheFirstAnswerAlsoAfterARestart() {
    fixture.topic("wide", 8);
    Requests message = Requests.to("wide").queue(-1).key("U1").body("paid");
    SendReceipt first = first(message);

    assertThat(again(message)).isEqualTo(first);
    fixture.restart();
    assertThat(again(message)).isEqualTo(first);
    assertThat(fixture.broker.statistics())
        .containsEntry("sent-messages-total", 0L)
        .containsEntry("repeated-messages-total", 1L);
  }

  @Test
  void aRetryIsRecognisedWhicheverWayTheProducersClockIsWrong() {
    for (long skewDays : new long[] {-30, 30}) {
      SendRequest plain = paid().key("U" + skewDays).build();
      long bornMs = fixture.time.nowMs() + Duration.ofDays(skewDays).toMillis();
      SendRequest skewed =
          plain.toBuilder()
              .sender(plain.producerGroup(), plain.clientId(), plain.bornHost(), bornMs)
              .build();
      RepeatableSends sends = fixture.broker.sending().repeatable();
      SendReceipt first = BrokerFixture.get(sends.send(skewed, false));
      fixture.time.advance(Duration.ofMinutes(skewDays < 0 ? 600 : 59));
      assertThat(BrokerFixture.get(sends.send(skewed, true))).isEqualTo(first);
    }
  }

  @Test
  void aFirstTryCostsOneWrite() {
    var _ = fixture.storage.takeBatches();
    var _ = first(paid());

    assertThat(fixture.storage.takeBatches())
        .singleElement()
        .satisfies(batch -> assertThat(batch.mutations()).hasSize(1));
  }

  @Test
  void aFirstTryThatArrivesLastIsRecognised() {
    SendReceipt stored = again(paid());

    assertThat(first(paid())).isEqualTo(stored);
    assertThat(fixture.bodies("orders", 0)).containsExactly("paid");
  }

  @Test
  void triesThatMeetOnTheirWayIntoTheStoreAreOneMessage() {
    fixture.storage.hold();
    CompletionStage<SendReceipt> first = begin(paid(), false);
    CompletionStage<SendReceipt> second = begin(paid(), true);
    CompletionStage<SendReceipt> third = begin(paid(), true);
    fixture.storage.goOn();

    assertThat(BrokerFixture.get(second)).isEqualTo(BrokerFixture.get(first));
    assertThat(BrokerFixture.get(third)).isEqualTo(BrokerFixture.get(first));
    assertThat(fixture.bodies("orders", 0)).containsExactly("paid");
  }

  /** As on a database that answers late: the broker has given the write up, and it happens. */
  @Test
  void aLaterTryWaitsForAWriteWhoseOutcomeIsUnknown() {
    fixture.storage.hold();
    var _ = fixture.broker.sending().send(paid().build());
    CompletionStage<SendReceipt> later = begin(paid(), true);
    fixture.storage.goOn();

    assertThat(BrokerFixture.get(later).queueOffset()).isZero();
    assertThat(fixture.bodies("orders", 0)).containsExactly("paid");
  }

  @Test
  void whatWasRefusedIsStoredByALaterTry() {
    fixture.storage.failWith(new StorageException.Full("no space"));
    assertThat(BrokerFixture.codeOf(() -> first(paid()))).isEqualTo(ErrorCode.STORE_FULL);
    assertThat(BrokerFixture.codeOf(() -> again(paid()))).isEqualTo(ErrorCode.STORE_FULL);
    fixture.storage.failWith(null);

    assertThat(again(paid()).queueOffset()).isZero();
    assertThat(fixture.bodies("orders", 0)).containsExactly("paid");
  }

  @Test
  void anotherMessageWithTheSameUniqueKeyIsNoRepetition() {
    var _ = first(paid());
    var _ = again(paid().body("other"));

    assertThat(fixture.bodies("orders", 0)).containsExactly("paid", "other");
  }

  @Test
  void aMessageForLaterIsRecognisedWhileItWaitsAndAfterwards() {
    Requests message = paid().property("TIMER_DELIVER_MS", "" + (fixture.time.nowMs() + 1_000));
    SendReceipt first = first(message);
    assertThat(again(message)).isEqualTo(first);

    fixture.pass(Duration.ofSeconds(2));
    var _ = again(message);
    fixture.pass(Duration.ofSeconds(2));
    assertThat(fixture.bodies("orders", 0)).containsExactly("paid");
  }

  @Test
  void aLaterTryCreatesTheTopic() {
    var _ = again(Requests.to("fresh").key("U1").body("first"));

    assertThat(fixture.bodies("fresh", 0)).containsExactly("first");
  }

  @Test
  void withoutAUniqueKeyNothingCanBeRecognised() {
    assertThat(BrokerFixture.codeOf(() -> again(Requests.to("orders"))))
        .isEqualTo(ErrorCode.INVALID_PARAMETER);
    assertThat(BrokerFixture.codeOf(() -> first(paid().key("U".repeat(65)))))
        .isEqualTo(ErrorCode.INVALID_PARAMETER);
    assertThat(fixture.bodies("orders", 0)).isEmpty();
  }

  @Test
  void theKeyInAPropertyNamesAMessageAndIsNotStored() {
    SendReceipt first = sendOnce(named(paid()).build());

    assertThat(sendOnce(named(paid().key("U2")).build())).isEqualTo(first);
    assertThat(BrokerFixture.codeOf(() -> sendOnce(named(paid().body("other")).build())))
        .isEqualTo(ErrorCode.ILLEGAL_OPERATION);
    assertThat(fixture.messages("orders", 0))
        .singleElement()
        .satisfies(it -> assertThat(it.property(PropertyNames.IDEMPOTENCY_KEY)).isEmpty());
  }

  @Test
  void aBatchCannotHaveSuchAKey() {
    assertThat(
            BrokerFixture.codeOf(() ->
                BrokerFixture.get(fixture.broker.sending().sendBatch(named(paid()).batchOf("a")))))
        .isEqualTo(ErrorCode.MESSAGE_ILLEGAL);
  }

  private static Requests named(Requests message) {
    return message.property(PropertyNames.IDEMPOTENCY_KEY, "order-17");
  }

  private SendReceipt sendOnce(SendRequest request) {
    return BrokerFixture.get(
        IdempotencyKey.sendOnce(fixture.broker.sending(), request).orElseThrow());
  }
}

package io.escrowmq.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spring.internal.messages.MessageArguments;
import io.escrowmq.spring.internal.messages.SentHeaders;
import io.escrowmq.spring.internal.template.DefaultOutgoingMessage;
import java.time.Instant;
import java.util.Currency;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.convert.ConversionFailedException;
import org.springframework.core.convert.support.DefaultConversionService;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.support.GenericMessage;
import org.springframework.messaging.support.MessageBuilder;

/** A sender's header reaches the listener if it has a text form. */
class HeadersTest {

  private final PayloadFixture fixture = new PayloadFixture();

  record Opened(String account) {}

  record Closed(String account) {}

  Object[] typed(@Header("trace") byte[] trace, @Header("at") Date at, @Header("in") Currency in) {
    return new Object[] {trace, at, in};
  }

  @Test
  void valuesKeepTheirTypes() throws Exception {
    Object[] values = {
      "1,2".getBytes(UTF_8), Date.from(Instant.ofEpochMilli(1234)), Currency.getInstance("EUR")
    };
    Message<String> message =
        new GenericMessage<>("x", Map.of("trace", values[0], "at", values[1], "in", values[2]));

    assertThat(fixture.call(this, "typed", fixture.sent(message))).isEqualTo(values);
  }

  @Test
  void aValueWithoutTextFormIsRefused() {
    for (Object value : List.of(new byte[] {-1}, new byte[] {2}, List.of(1), new Object())) {
      assertThatThrownBy(() -> fixture.sent(new GenericMessage<>("x", Map.of("odd", value))))
          .hasMessageContaining("'odd' cannot be sent");
    }
  }

  @EscrowHandler.TypeName("account.frozen")
  record Frozen(String account) {}

  @Test
  void thePayloadsTypeWinsOverHeadersThatWereCopiedAsText() {
    IncomingMessage ofOlderSender = fixture.json("{}", "ESCROW_TYPE", "Opened");
    for (IncomingMessage received :
        List.of(fixture.sent(new Opened("a")), fixture.sent(new Frozen("a")), ofOlderSender)) {
      Map<String, Object> texts =
          new HashMap<>(MessageArguments.withHeaders(received).getHeaders());
      texts.values().removeIf(it -> !(it instanceof String));
      OutgoingMessage copy = fixture.template.to("accounts");
      texts.forEach((name, value) -> copy.header(name, (String) value));

      assertThat(((DefaultOutgoingMessage) copy).draftOf(new Closed("a")).headers())
          .containsEntry("ESCROW_TYPE", "Closed")
          .containsEntry("ESCROW_CLASS", Closed.class.getName());
      assertThat(fixture.sent(new GenericMessage<>(new Closed("a"), texts)).header("ESCROW_TYPE"))
          .contains("Closed");
      assertThat(((DefaultOutgoingMessage) copy).draftOf("{}").headers())
          .as("a forwarded body keeps its type")
          .containsEntry("ESCROW_TYPE", received.header("ESCROW_TYPE").orElseThrow());
    }
  }

  @Test
  void aTypeThatTheApplicationChoosesIsKept() {
    OutgoingMessage message = fixture.template.to("accounts").header("ESCROW_TYPE", "Ended");

    assertThat(((DefaultOutgoingMessage) message).draftOf(new Closed("a")).headers())
        .containsEntry("ESCROW_TYPE", "Ended");
  }

  @ParameterizedTest
  @ValueSource(strings = {"messageId", "id", "timestamp", "topic", "attempt"})
  void theSendersValueIsKeptAndForwarded(String name) {
    Message<byte[]> received = MessageArguments.withHeaders(fixture.sent("x", name, "mine"));

    assertThat(received.getHeaders()).containsEntry(name, "mine");
    assertThat(received.getHeaders().getId()).isNotNull();
    assertThat(MessageBuilder.fromMessage(received).setHeader("a", "b").build().getHeaders())
        .containsEntry("a", "b");
    assertThat(SentHeaders.of(received).properties()).isEqualTo(Map.of(name, "mine"));
  }

  @Test
  void theDeliveryHeadersThatAnOlderReleaseHasForwardedAreReplaced() {
    IncomingMessage message =
        fixture.sent("x", "topic", "old", "attempt", "7", "messageId", "A".repeat(32));

    assertThat(MessageArguments.withHeaders(message).getHeaders())
        .containsEntry("topic", "transfers")
        .containsEntry("attempt", 1)
        .containsEntry("messageId", message.id());
  }

  @Test
  void copiedHeadersNameTheTypeOfTheNewPayload() {
    Message<byte[]> received = MessageArguments.withHeaders(fixture.sent(new Opened("a")));
    Message<Closed> next =
        MessageBuilder.withPayload(new Closed("a")).copyHeaders(received.getHeaders()).build();

    assertThat(fixture.sent(received).header("ESCROW_TYPE")).contains("Opened");
    assertThat(fixture.sent(next).header("ESCROW_TYPE")).contains("Closed");
    assertThat(fixture.sent(received).header("ESCROW_CLASS")).contains(Opened.class.getName());
    assertThat(fixture.sent(next).header("ESCROW_CLASS")).contains(Closed.class.getName());
  }

  List<Object> ofDelivery(
      @Header("timestamp") long timestamp,
      @Header("id") UUID id,
      @Header("attempt") int attempt,
      @Header("topic") String topic) {
    return List.of(timestamp, id, attempt, topic);
  }

  @Test
  void aParameterThatCannotHoldTheSendersValueGetsThatOfTheDelivery() throws Exception {
    UUID id = new UUID(1, 2);
    IncomingMessage fitting =
        fixture.sent("x", "timestamp", "5", "id", "" + id, "attempt", "3", "topic", "mine");
    IncomingMessage other =
        fixture.sent(
            "x",
            "timestamp",
            "2026-01-01T10:00:00Z",
            "id",
            "order-7",
            "attempt",
            "first",
            "topic",
            "mine");

    assertThat(fixture.call(this, "ofDelivery", fitting)).isEqualTo(List.of(5L, id, 3, "mine"));
    assertThat(((List<?>) fixture.call(this, "ofDelivery", other)).toArray()).endsWith(1, "mine");
    assertThat(MessageArguments.withHeaders(other).getHeaders().get("timestamp", Long.class))
        .isPositive();
    assertThat(MessageArguments.withHeaders(other).getHeaders().get("id", String.class))
        .isEqualTo("order-7");
  }

  String ofOrder(@Header("id") UUID id, @Header("messageId") String order) {
    return order;
  }

  @Test
  void aHeaderWithTheSameTextKeepsTheSendersValue() throws Exception {
    IncomingMessage message = fixture.sent("x", "id", "order-7", "messageId", "order-7");

    assertThat(fixture.call(this, "ofOrder", message)).isEqualTo("order-7");
  }

  Long converting(@Header("timestamp") String timestamp) {
    return DefaultConversionService.getSharedInstance().convert(timestamp, Long.class);
  }

  @Test
  void aMethodWhoseOwnConversionFailsIsNotCalledAgain() {
    assertThatThrownBy(
            () -> fixture.call(this, "converting", fixture.sent("x", "timestamp", "noon")))
        .isInstanceOf(ConversionFailedException.class);
  }
}

package io.escrowmq.spring;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.google.protobuf.Int64Value;
import io.escrowmq.spring.internal.messages.SentPayload;
import java.io.ByteArrayOutputStream;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.messaging.Message;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.messaging.converter.ProtobufMessageConverter;
import org.springframework.messaging.handler.annotation.Payload;
import org.springframework.messaging.support.MessageBuilder;

/** A payload reaches every kind of parameter unchanged, or is refused. */
class PayloadConverterTest {

  record Transfer(@JsonProperty(required = true) String to, long cents) {}

  record Noted(String to, String note) {}

  @JsonIgnoreProperties(ignoreUnknown = true, value = "secret")
  record Tolerant(String to, String note, String secret) {}

  record Aliased(@JsonAlias("amount") long cents) {}

  record Normalized(long cents, String currency) {
    Normalized {
      cents = Math.abs(cents);
      currency = currency == null ? "EUR" : currency;
    }
  }

  record Scalars(Boolean flag, Double rate, Byte small, Long count) {}

  abstract static class Base<T> {
    Object single(T payload) {
      return payload;
    }

    Object message(Message<? extends T> message) {
      return message.getPayload();
    }

    Object optional(Optional<T> payload) {
      return payload.orElse(null);
    }

    Object notRequired(@Payload(required = false) T payload) {
      return payload;
    }

    Object batch(List<T> payloads) {
      return payloads.get(0);
    }

    /** Kotlin compiles a list of an open class to this signature. */
    Object batchOfWildcards(List<? extends T> payloads) {
      return payloads.get(0);
    }

    Object batchOfMessages(List<? extends Message<T>> messages) {
      return messages.get(0).getPayload();
    }
  }

  private final PayloadFixture fixture = new PayloadFixture(new ProtobufMessageConverter());

  @ParameterizedTest
  @ValueSource(
      strings = {"single", "message", "optional", "batch", "batchOfWildcards", "batchOfMessages"})
  void everyParameterResolvesItsTypeAndRefusesAChangedValue(String method) throws Exception {
    Object bean = new Base<Transfer>() {};
    Transfer transfer = new Transfer("ann", 1990);

    assertThat(fixture.call(bean, method, fixture.sent(transfer))).isEqualTo(transfer);
    assertThat(
            fixture.call(
                new Base<List<? extends Transfer>>() {}, method, fixture.sent(List.of(transfer))))
        .isEqualTo(List.of(transfer));
    assertThatThrownBy(() -> fixture.call(bean, method, fixture.json("{'to':'ann','cents':19.90}")))
        .isInstanceOf(MessageConversionException.class)
        .hasMessageContaining("at $.cents: a Long cannot hold the value");
    assertThatThrownBy(() -> fixture.call(bean, method, fixture.json("{'payee':'ann','cents':1}")))
        .hasMessageContaining("at $.to: the value is absent");
  }

  @Test
  void otherChangesAreRefused() {
    Map.of(
            "{'amount':19.90}", Aliased.class,
            "{'to':'a','cents':null}", Transfer.class,
            "{'to':'a','cents':''}", Transfer.class,
            "\uFEFF{'to':'a','cents':1.5}", Transfer.class,
            "{'flag':2}", Scalars.class,
            "{'rate':1e999}", Scalars.class,
            "{'small':200}", Scalars.class,
            "{'a':12345678901234567.89}", Map.class,
            "19.90", Long.class)
        .forEach((json, type) ->
            assertThatThrownBy(() -> fixture.read(fixture.json(json), type), json)
                .isInstanceOf(MessageConversionException.class));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"{'cents':1,'cents':2,'to':'a'}", "{'to':'a','cents':1} {'to':'b','cents':2}"})
  void aSecondValueIsNotDropped(String json) {
    assertThatThrownBy(() -> fixture.read(fixture.json(json), Transfer.class))
        .isInstanceOf(MessageConversionException.class);
  }

  @Test
  void absentAndAdditionalMembersAreAccepted() {
    Map.of(
            "{'to':'a'}", new Noted("a", null),
            "{'to':'a','cents':19.00,'via':'web'}", new Transfer("a", 19),
            "{'to':'a','cents':1,'meta':{'a':1}}", new Noted("a", null),
            "{'to':'a','via':'web'}", new Noted("a", null),
            "{'to':'a','via':'web','secret':'s'}", new Tolerant("a", null, null),
            "{'cents':-1,'via':'web'}", new Normalized(1, "EUR"),
            "{'amount':19,'other':3}", new Aliased(19),
            "\uFEFF{'to':'a','cents':1}", new Transfer("a", 1))
        .forEach((json, value) ->
            assertThat(fixture.read(fixture.json(json), value.getClass())).isEqualTo(value));
  }

  @Test
  void aRandomAmountIsReadExactlyOrRefused() {
    long seed = Long.getLong("escrowmq.seed", 1990);
    Random random = new Random(seed);
    for (int i = 0; i < 300; i++) {
      BigDecimal amount =
          BigDecimal.valueOf(random.nextLong() >> random.nextInt(64), random.nextInt(3));
      IncomingMessage message = fixture.json("{ 'cents': " + amount + ", 'to': 'a' }");
      if (amount.stripTrailingZeros().scale() > 0) {
        assertThatThrownBy(() -> fixture.read(message, Transfer.class), "seed %s: %s", seed, amount)
            .isInstanceOf(MessageConversionException.class);
      } else if (amount.scale() == 0) {
        assertThat(fixture.read(message, Transfer.class))
            .as("seed %s", seed)
            .isEqualTo(new Transfer("a", amount.longValueExact()));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"application/json", "application/xml", "application/x-protobuf", "json"})
  void textAndBytesAreDeliveredWithAnyContentType(String contentType) throws Exception {
    IncomingMessage message = fixture.sent("{}", "contentType", contentType);

    assertThat(fixture.call(new Base<String>() {}, "single", message)).isEqualTo("{}");
    assertThat(fixture.call(new Base<byte[]>() {}, "batch", message))
        .isEqualTo("{}".getBytes(UTF_8));
  }

  @ParameterizedTest
  @ValueSource(strings = {"application/vnd.bank+json", "text/plain;charset=UTF-8"})
  void jsonIsReadUnderOtherLabels(String contentType) {
    assertThat(
            fixture.read(
                fixture.json("{'to':'a','cents':1}", "contentType", contentType), Transfer.class))
        .isEqualTo(new Transfer("a", 1));
  }

  @Test
  void textKeepsItsCharacters() {
    Message<String> latin =
        MessageBuilder.withPayload("Müller")
            .setHeader("contentType", "text/xml;charset=ISO-8859-1")
            .build();

    assertThat(fixture.read(fixture.sent(latin), String.class)).isEqualTo("Müller");
    assertThatThrownBy(
            () -> fixture.read(fixture.sent("Müller".getBytes(ISO_8859_1)), String.class))
        .hasMessageContaining("not text in UTF-8");
  }

  @ParameterizedTest
  @ValueSource(strings = {"single", "message", "batch"})
  void anEmptyBodyIsAProtobufMessageWithDefaults(String method) throws Exception {
    IncomingMessage zero = fixture.sent(Int64Value.of(0));

    assertThat(zero.body()).isEmpty();
    assertThat(fixture.call(new Base<Int64Value>() {}, method, zero)).isEqualTo(Int64Value.of(0));
  }

  @ParameterizedTest
  @ValueSource(strings = {"optional", "notRequired"})
  void anEmptyBodyIsAnAbsentOptionalPayload(String method) throws Exception {
    assertThat(fixture.call(new Base<Transfer>() {}, method, fixture.sent(""))).isNull();
  }

  @Test
  @SuppressWarnings("UnnecessaryStringBuilder") // the type under test
  void truncatedTextAndTextBuffersArrive() {
    assertThat(fixture.read(fixture.sent("a😀".substring(0, 2)), String.class)).isEqualTo("a?");
    for (Object sent : List.of(new StringBuilder("b a").reverse(), "\"a b\"")) {
      assertThat(fixture.read(fixture.sent(sent), StringBuilder.class)).hasToString("a b");
    }
  }

  @Test
  void arraysAndBuffersAreSentAsCopiesOfTheirBytes() {
    byte[] array = {1, 2, 3};
    ByteBuffer buffer = ByteBuffer.wrap(array, 1, 2);
    SentPayload ofArray = SentPayload.of(array, null, fixture.converter);
    SentPayload ofBuffer = SentPayload.of(buffer, null, fixture.converter);
    Arrays.fill(array, (byte) 9);

    assertThat(ofArray.body().array()).containsExactly(1, 2, 3);
    assertThat(ofBuffer.body().array()).containsExactly(2, 3);
    assertThat(fixture.read(fixture.sent(buffer), ByteBuffer.class))
        .isEqualTo(ByteBuffer.wrap(new byte[] {9, 9}));
    assertThatThrownBy(() -> fixture.sent(new ByteArrayOutputStream()))
        .hasMessageContaining("Send its content as byte[]");
  }
}

package io.escrowmq.protocol.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.cloudevents.CloudEvent;
import io.cloudevents.core.builder.CloudEventBuilder;
import io.cloudevents.core.message.Encoding;
import io.cloudevents.core.message.MessageReader;
import io.cloudevents.http.HttpMessageFactory;
import io.cloudevents.http.impl.HttpMessageWriter;
import io.cloudevents.jackson.JsonFormat;
import io.escrowmq.protocol.http.ApiClient.Reply;
import java.net.URI;
import java.net.http.HttpResponse;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;

/** Events as the CloudEvents SDK for Java writes and reads them. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class CloudEventsTest {

  private static final String BATCH = "application/cloudevents-batch+json";
  private static final CloudEvent MINIMAL =
      CloudEventBuilder.v1()
          .withId("1")
          .withType("order.paid")
          .withSource(URI.create("/my%20shop"))
          .build();
  private static final CloudEvent FULL =
      CloudEventBuilder.v1(MINIMAL)
          .withSubject("100% of \"order\" 17")
          .withTime(OffsetDateTime.parse("2026-12-24T18:00:00+08:00"))
          .withDataSchema(URI.create("urn:shop:order"))
          .withExtension("tenant", "a+b")
          .withData("application/octet-stream", new byte[] {-1, 0, 1})
          .build();

  private final HttpFixture fixture = HttpFixture.with(Map.of());
  private final ApiClient client = fixture.client();

  @AfterAll
  void close() {
    fixture.close();
  }

  private void send(String topic, CloudEvent event, Encoding mode) throws Exception {
    List<String> headers = new ArrayList<>();
    AtomicReference<byte[]> body = new AtomicReference<>();
    HttpMessageWriter writer =
        HttpMessageFactory.createWriter(
            (name, value) -> headers.addAll(List.of(name, value)),
            bytes -> body.set(bytes == null ? new byte[0] : bytes));
    if (mode == Encoding.BINARY) {
      writer.writeBinary(event);
    } else {
      writer.writeStructured(event, JsonFormat.CONTENT_TYPE);
    }
    ApiClient.accepted(
        client.raw("messages?topic=" + topic, body.get(), headers.toArray(String[]::new)));
  }

  /** Receives and acknowledges the next message. */
  private MessageReader next(String topic) throws Exception {
    HttpResponse<byte[]> response = client.next("g", topic);
    assertThat(response.statusCode()).isEqualTo(200);
    client.done("groups/g/ack", Map.of("receipts", response.headers().allValues("Escrow-Receipt")));
    return HttpMessageFactory.createReaderFromMultimap(response.headers().map(), response.body());
  }

  @ParameterizedTest
  @EnumSource(names = {"BINARY", "STRUCTURED"})
  void anEventArrivesUnchangedInItsMode(Encoding mode) throws Exception {
    for (CloudEvent event : List.of(FULL, MINIMAL)) {
      send(mode.name(), event, mode);

      MessageReader received = next(mode.name());

      assertThat(received.getEncoding()).isEqualTo(mode);
      assertThat(received.toEvent()).isEqualTo(event);
    }
    assertThat(client.next("g", mode.name()).statusCode()).isEqualTo(204);
  }

  @ParameterizedTest
  @EnumSource(names = {"BINARY", "STRUCTURED"})
  void attributesAreProperties(Encoding mode) throws Exception {
    send("plain" + mode, FULL, mode);

    JsonNode properties =
        client
            .done("groups/g/receive", Map.of("topic", "plain" + mode))
            .at("/messages/0/properties");

    assertThat(properties.path("ce-type").asString()).isEqualTo("order.paid");
    assertThat(properties.path("ce-tenant").asString()).isEqualTo("a+b");
    assertThat(properties.path("ce-subject").asString()).isEqualTo(FULL.getSubject());
  }

  @ParameterizedTest
  @EnumSource(names = {"BINARY", "STRUCTURED"})
  void theTracingExtensionBecomesTheTraceContextOfTheMessage(Encoding mode) throws Exception {
    String parent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
    CloudEvent event =
        CloudEventBuilder.v1(FULL)
            .withExtension("traceparent", parent)
            .withExtension("tracestate", "a=1")
            .build();
    send("traced" + mode, event, mode);

    JsonNode properties =
        client
            .done("groups/g/receive", Map.of("topic", "traced" + mode))
            .at("/messages/0/properties");

    assertThat(properties.path("traceparent").asString()).isEqualTo(parent);
    assertThat(properties.path("tracestate").asString()).isEqualTo("a=1");
    assertThat(properties.path("ce-traceparent").asString()).isEqualTo(parent);
  }

  @Test
  void aBatchBecomesOneMessageForEachEvent() throws Exception {
    JsonFormat format = new JsonFormat();
    String batch =
        "["
            + new String(format.serialize(FULL), UTF_8)
            + " ,\n"
            + new String(format.serialize(MINIMAL), UTF_8)
            + "]";

    Reply sent =
        client.raw(
            "messages?topic=batch&orderingKey=k", batch.getBytes(UTF_8), "Content-Type", BATCH);

    assertThat(ApiClient.accepted(sent)).hasSize(2);
    assertThat(List.of(next("batch").toEvent(), next("batch").toEvent()))
        .containsExactly(FULL, MINIMAL);
  }

  @Test
  void anIncompleteEventOrAMissingTopicIsRefused() throws Exception {
    byte[] batch = "[{\"specversion\":\"1.0\",\"id\":\"1\",\"type\":\"t\"}]".getBytes(UTF_8);

    assertThat(client.raw("messages?topic=t", batch, "Content-Type", BATCH).text("detail"))
        .contains("'source'");
    assertThat(client.raw("messages", batch, "Content-Type", BATCH).text("hint"))
        .contains("?topic=");
  }
}

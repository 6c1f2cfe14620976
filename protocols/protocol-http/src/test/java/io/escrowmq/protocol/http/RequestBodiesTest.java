package io.escrowmq.protocol.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.protocol.http.ApiClient.Reply;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Messages in the forms in which ordinary HTTP programs send them. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class RequestBodiesTest {

  private static final String TYPE = "Content-Type";
  private static final String ENCODING = "Content-Encoding";
  private static final String PARENT = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
  private static final String OTHER_PARENT = PARENT.replace("b7ad", "c8be");

  private final HttpFixture fixture = HttpFixture.with(Map.of("max-request-size", "100000"));
  private final ApiClient client = fixture.client();
  private final AtomicInteger topics = new AtomicInteger();

  @AfterAll
  void close() {
    fixture.close();
  }

  private String newTopic() {
    return "t" + topics.incrementAndGet();
  }

  private JsonNode send(String path, byte[] body, String... headers) throws Exception {
    return ApiClient.accepted(client.raw(path, body, headers));
  }

  private JsonNode receive(String topic) throws Exception {
    return client.done("groups/g/receive", Map.of("topic", topic)).path("messages");
  }

  private List<String> bodies(String topic) throws Exception {
    return receive(topic).valueStream().map(it -> it.path("body").asString()).toList();
  }

  private static byte[] message(String topic, String body) {
    return ("{\"topic\":\"" + topic + "\",\"body\":" + body + "}").getBytes(UTF_8);
  }

  private static byte[] gzip(byte[] plain) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (GZIPOutputStream out = new GZIPOutputStream(bytes)) {
      out.write(plain);
    }
    return bytes.toByteArray();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{ \"a\" : 1.10,\r\n\"a\":\"\\u00e9€}\" }",
        "[1E+3, null]",
        "-0",
        "12.50",
        "false"
      })
  void aJsonValueIsStoredAsItWasWritten(String value) throws Exception {
    String topic = newTopic();
    send("messages", message(topic, value));

    assertThat(bodies(topic)).containsExactly(value);
  }

  @Test
  void numbersAndBooleansAreProperties() throws Exception {
    send(
        "messages",
        message("typed", "\"x\",\"properties\":{\"sum\":19.90,\"gift\":true,\"body\":7}"));

    assertThat(receive("typed").at("/0/properties"))
        .isEqualTo(ApiClient.JSON.valueToTree(Map.of("sum", "19.90", "gift", "true", "body", "7")));
    assertThat(
            client.raw("messages", message("typed", "1,\"properties\":{\"a\":{}}")).text("detail"))
        .contains("properties.a");
  }

  @ParameterizedTest
  @ValueSource(strings = {"application/x-ndjson", "application/json"})
  void jsonLinesAreSeveralMessages(String type) throws Exception {
    String topic = newTopic();
    String lines = "\uFEFF{'topic':'T','body':'a'}\r\n\r\n{'topic':'T','body':{'b':2}}\n";

    assertThat(
            send(
                "messages",
                lines.replace("T", topic).replace('\'', '"').getBytes(UTF_8),
                TYPE,
                type))
        .hasSize(2);
    assertThat(bodies(topic)).containsExactlyInAnyOrder("a", "{\"b\":2}");
  }

  @Test
  void aMalformedLineIsNamedAndNothingIsSent() throws Exception {
    Reply refused = client.post("messages", "{\"topic\":\"lines\",\"body\":1}\n\n{\"topic\"}\n");

    assertThat(refused.text("detail")).contains("line 3");
    assertThat(fixture.broker.topics().configured("lines")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "ISO-8859-1, '', ; charset=iso-8859-1",
    "GB18030, '', ;Charset=\"GB18030\"",
    "UTF-8, \uFEFF, ; charset=iso-8859-1",
    "UTF-16LE, \uFEFF, ''",
    "UTF-16LE, '', ; charset=utf-16",
    "UTF-16BE, '', ''",
    "UTF-32LE, \uFEFF, ''"
  })
  void jsonMayHaveAnyCharset(String charset, String mark, String parameter) throws Exception {
    String topic = newTopic();
    String json = mark + new String(message(topic, "[\"Grüße\"]"), UTF_8);
    send("messages", json.getBytes(Charset.forName(charset)), TYPE, "application/json" + parameter);

    assertThat(bodies(topic)).containsExactly("[\"Grüße\"]");
  }

  @Test
  void bytesOutsideTheCharsetAreRefused() throws Exception {
    byte[] latin = "{\"topic\":\"t\",\"body\":[\"Grüße\"]}".getBytes(ISO_8859_1);

    assertThat(client.raw("messages", latin).status()).isEqualTo(400);
    assertThat(
            client
                .raw("messages", latin, TYPE, "application/json; charset=us-ascii")
                .text("detail"))
        .contains("US-ASCII");
    assertThat(client.raw("messages", latin, TYPE, "application/json; charset=klingon").status())
        .isEqualTo(415);
  }

  @Test
  void aRawBodyKeepsItsBytesAndIsAlsoReturnedAsText() throws Exception {
    send("messages?topic=latin", "ü".getBytes(ISO_8859_1), TYPE, "text/plain; charset=ISO-8859-1");

    JsonNode message = receive("latin").path(0);
    assertThat(message.path("body").asString()).isEqualTo("ü");
    assertThat(message.path("bodyBase64").asString()).isEqualTo("/A==");
  }

  @Test
  void gzipIsDecompressed() throws Exception {
    send("messages", gzip(message("zipped", "\"a\"")), ENCODING, "gzip");
    send("messages?topic=zipped", gzip("b".getBytes(UTF_8)), ENCODING, "GZIP");

    assertThat(bodies("zipped")).containsExactlyInAnyOrder("a", "b");
  }

  @Test
  void theLimitCountsDecompressedBytes() throws Exception {
    byte[] fitting = gzip(new byte[100_000]);

    assertThat(client.raw("messages?topic=big", fitting, ENCODING, "gzip").status()).isEqualTo(201);
    assertThat(client.raw("messages?topic=big", gzip(new byte[100_001]), ENCODING, "gzip").status())
        .isEqualTo(413);
    assertThat(
            client
                .raw(
                    "messages?topic=big",
                    Arrays.copyOf(fitting, fitting.length - 1),
                    ENCODING,
                    "gzip")
                .status())
        .isEqualTo(400);
    assertThat(client.raw("messages?topic=big", fitting, ENCODING, "br").status()).isEqualTo(415);
    assertThat(receive("big")).hasSize(1);
  }

  @Test
  void contentTypeAndTraceContextAreKept() throws Exception {
    send(
        "messages?topic=kept",
        new byte[1],
        TYPE,
        "image/png",
        "traceparent",
        PARENT,
        "tracestate",
        "a=1",
        "tracestate",
        "b=2");

    JsonNode message = receive("kept").path(0);
    assertThat(message.path("contentType").asString()).isEqualTo("image/png");
    assertThat(message.path("properties"))
        .isEqualTo(
            ApiClient.JSON.valueToTree(
                Map.of(TYPE, "image/png", "traceparent", PARENT, "tracestate", "a=1,b=2")));
  }

  @Test
  void theDefaultTypeOfCurlAndAnInvalidTraceAreDropped() throws Exception {
    String form = "application/x-www-form-urlencoded";
    send("messages?topic=curl", "{\"a\":\"=\"}".getBytes(UTF_8), TYPE, form, "traceparent", "none");
    send("messages?topic=form", "a=1&b=2".getBytes(UTF_8), TYPE, form);

    assertThat(receive("curl").path(0).has("properties")).isFalse();
    assertThat(receive("form").at("/0/contentType").asString()).isEqualTo(form);
  }

  @Test
  void aSendOfAlibabasApiKeepsTheTraceContextOfItsRequest() throws Exception {
    byte[] xml = "<Message><MessageBody>a</MessageBody></Message>".getBytes(UTF_8);
    client.raw("/topics/xml/messages", xml, "traceparent", PARENT);

    assertThat(receive("xml").at("/0/properties/traceparent").asString()).isEqualTo(PARENT);
  }

  @Test
  void aRepeatedSendMayHaveAnotherTraceContext() throws Exception {
    byte[] message = message("again", "1");
    send("messages", message, "Idempotency-Key", "k", "traceparent", PARENT);

    assertThat(
            send("messages", message, "Idempotency-Key", "k", "traceparent", OTHER_PARENT)
                .has("repeated"))
        .isTrue();
    assertThat(receive("again").at("/0/properties/traceparent").asString()).isEqualTo(PARENT);
  }

  @Test
  void aTransactionTakesTheSameFormsAndARepetitionWithAnotherTraceContext() throws Exception {
    String path =
        "transactions/"
            + client.done("transactions", Map.of("group", "p", "key", "k")).path("id").asString();
    String members = "{\"sum\":1.0},\"group\":\"p\",\"sequence\":0,\"properties\":{\"n\":1}";
    byte[] message = gzip(message("held", members));
    send(path + "/messages", message, ENCODING, "gzip", "traceparent", PARENT);

    assertThat(
            send(path + "/messages", message, ENCODING, "gzip", "traceparent", OTHER_PARENT)
                .path("repeated")
                .asBoolean())
        .isTrue();
    assertThat(
            client
                .raw(path + "/messages", message("held", members.replace("\"n\":1", "")))
                .status())
        .as("a message without the property is another message")
        .isGreaterThanOrEqualTo(400);
    client.done(path + "/commit", Map.of("group", "p", "messages", List.of(0)));
    JsonNode received = receive("held").path(0);
    assertThat(received.path("body").asString()).isEqualTo("{\"sum\":1.0}");
    assertThat(received.at("/properties/traceparent").asString()).isEqualTo(PARENT);
  }

  @Test
  void aTimeInSecondsIsRefusedAndAnUnencodedOffsetWorks() throws Exception {
    assertThat(client.raw("messages?topic=t&deliverAt=1798000000", new byte[1]).text("detail"))
        .contains("seconds, or");
    assertThat(
            client.raw("messages", message("t", "1,\"deliverAt\":1798000000000000")).text("detail"))
        .contains("microseconds");
    send("messages?topic=t&deliverAt=2020-01-01T08:00:00+08:00", new byte[1]);
  }

  @Test
  void aFractionalTimeIsRefusedWithTheValidForms() throws Exception {
    var answer = client.raw("messages", message("t", "1,\"deliverAt\":1798000000000.5"));

    assertThat(answer.text("detail")).contains("is not a time: 1798000000000.5 (");
    assertThat(answer.text("hint")).contains("a whole number of milliseconds");
  }

  @Test
  void truncatedJsonIsRefusedWithoutTheParsersSettings() throws Exception {
    assertThat(client.raw("messages", message("t", "{")).text("detail"))
        .endsWith("expected close marker for Object");
  }
}

package io.escrowmq.protocol.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.testkit.Seeds;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.zip.DeflaterOutputStream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;

/** Input from clients is either parsed correctly or rejected. */
final class WordsTest {

  private static final long NOW_MS = 1_000_000;

  private static String text(Random random) {
    StringBuilder text = new StringBuilder();
    for (int i = random.nextInt(12); i >= 0; i--) {
      int character = random.nextInt(random.nextBoolean() ? 0x7F : 0x1FFFF);
      boolean usable =
          !Character.isISOControl(character) && Character.getType(character) != Character.SURROGATE;
      text.appendCodePoint(usable ? character : 'x');
    }
    return text.toString();
  }

  private static PlainMessage message(Random random) {
    Map<String, String> properties = new TreeMap<>();
    List<String> keys = new ArrayList<>();
    for (int i = random.nextInt(4); i > 0; i--) {
      properties.put("p" + text(random), text(random));
      keys.add(text(random));
    }
    byte[] body = new byte[random.nextInt(100)];
    random.nextBytes(body);
    return new PlainMessage(
        "topic",
        ByteBuffer.wrap(body),
        text(random),
        keys,
        text(random),
        1_700_000_000_000L + random.nextInt(1_000_000),
        properties);
  }

  @Test
  void aMessageIsReadAsItWasDescribed() {
    Random random = new Random(Seeds.seed("WordsTest"));
    for (int i = 0; i < 1_000; i++) {
      PlainMessage sent = message(random);
      ByteBuffer json = ByteBuffer.wrap(HttpJson.write(HttpUnderTest.json(sent)));
      JsonObject members = HttpJson.readObject(json);
      assertThat(SendRequestBody.parse(members, NOW_MS).message()).isEqualTo(sent);
      members.rejectUnknownMembers();
      QueryParameters queryParameters = QueryParameters.parse(HttpUnderTest.parameters(sent));
      assertThat(SendRequestBody.parse(queryParameters, sent.body(), NOW_MS).message())
          .isEqualTo(sent);
    }
  }

  /** Curl sends non-ASCII characters in a URL without percent-encoding. */
  @Test
  void bytesBeyondAsciiAreUtf8() {
    String typed = new String("tag=größe&key=注文".getBytes(UTF_8), ISO_8859_1);
    QueryParameters queryParameters = QueryParameters.parse(typed);
    assertThat(queryParameters.one("tag")).contains("größe");
    assertThat(queryParameters.one("key")).contains("注文");
  }

  @Test
  void aReceiptNamesOneDelivery() {
    Random random = new Random(Seeds.seed("WordsTest"));
    for (int i = 0; i < 1_000; i++) {
      HttpReceipt receipt =
          new HttpReceipt(
              new Delivery(
                  new QueueId("%DLQ%a-b_" + i, random.nextInt(4_096)),
                  random.nextLong(Long.MAX_VALUE),
                  random.nextLong(Long.MAX_VALUE),
                  random.nextInt(Integer.MAX_VALUE)),
              "broker.with-dots." + i);
      assertThat(HttpReceipt.parse(receipt.text())).contains(receipt);
    }
  }

  /** A body of many small JSON tokens would take many times its size in memory. */
  @Test
  void jsonHasSoManyParts() {
    byte[] numbers = ("[" + "0,".repeat(1_000_000) + "0]").getBytes(UTF_8);
    assertThatThrownBy(() -> HttpJson.read(ByteBuffer.wrap(numbers)))
        .isInstanceOf(HttpProblemException.class)
        .hasMessageContaining("1000000");
  }

  /** A body that would expand beyond the limit of a response is delivered compressed. */
  @Test
  void anAnswerHasRoomForSoMuchThatWasPacked() throws IOException {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (DeflaterOutputStream packing = new DeflaterOutputStream(packed)) {
      packing.write(new byte[16 << 20]);
    }
    ByteBuffer body = ByteBuffer.wrap(packed.toByteArray());
    BodyDecompressor bodyDecompressor = new BodyDecompressor();
    for (int i = 0; i < 4; i++) {
      assertThat(bodyDecompressor.decompress(body).remaining()).isEqualTo(16 << 20);
    }
    assertThat(bodyDecompressor.decompress(body)).isNull();
    assertThat(BodyDecompressor.formatName(body)).isEqualTo("zlib");
  }

  @FuzzTest(maxDuration = "60s")
  void packedBodies(byte[] bytes) {
    ByteBuffer body = ByteBuffer.wrap(bytes);
    ByteBuffer _ = new BodyDecompressor().decompress(body);
    Assertions.assertFalse(BodyDecompressor.formatName(body).isEmpty());
    Assertions.assertEquals(bytes.length, body.remaining());
  }

  @FuzzTest(maxDuration = "60s")
  void receipts(byte[] bytes) {
    Optional<HttpReceipt> receipt = HttpReceipt.parse(new String(bytes, UTF_8));
    receipt.ifPresent(it -> Assertions.assertEquals(receipt, HttpReceipt.parse(it.text())));
  }

  @FuzzTest(maxDuration = "60s")
  void parameters(byte[] bytes) {
    String text = new String(bytes, ISO_8859_1);
    try {
      QueryParameters queryParameters = QueryParameters.parse(text);
      queryParameters
          .startingWith("")
          .forEach((name, value) -> {
            String written = URLEncoder.encode(name, UTF_8) + "=" + URLEncoder.encode(value, UTF_8);
            Assertions.assertEquals(Optional.of(value), QueryParameters.parse(written).one(name));
          });
      SendRequestBody _ = SendRequestBody.parse(queryParameters, ByteBuffer.allocate(0), NOW_MS);
    } catch (HttpProblemException | BrokerException expected) {
      Assertions.assertNotNull(expected.getMessage());
    }
  }

  @FuzzTest(maxDuration = "60s")
  void json(byte[] bytes) {
    try {
      JsonObject members = HttpJson.readObject(ByteBuffer.wrap(bytes));
      PlainMessage message = SendRequestBody.parse(members, NOW_MS).message();
      JsonObject again =
          HttpJson.readObject(ByteBuffer.wrap(HttpJson.write(HttpUnderTest.json(message))));
      Assertions.assertEquals(message, SendRequestBody.parse(again, NOW_MS).message());
    } catch (HttpProblemException | BrokerException expected) {
      Assertions.assertNotNull(expected.getMessage());
    }
  }
}

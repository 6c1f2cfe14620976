package io.escrowmq.light;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.light.internal.ClientFrameCodec;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.JsonElement;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.ServerEndpoint;
import io.escrowmq.light.internal.StoredMessage;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import java.util.zip.DeflaterOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that encoded values decode to the same values, and that damaged bytes cause the documented
 * exception.
 */
final class ParsersTest {

  private static final int ROUNDS = 2_000;

  private final long seed = Long.getLong("escrowmq.seed", ThreadLocalRandom.current().nextLong());
  private final Random random = new Random(seed);

  private String text() {
    int[] alphabet = {'a', '"', '\\', '\n', 1, 2, ' ', '{', ':', 0xE4, 0x5B57, 0x1F98A};
    int[] chosen =
        random.ints(random.nextInt(12), 0, alphabet.length).map(i -> alphabet[i]).toArray();
    return new String(chosen, 0, chosen.length);
  }

  @ParameterizedTest
  @ValueSource(ints = {ProtocolCodes.SEND, ProtocolCodes.POP})
  void aFrameIsReadAsItWasWritten(int code) throws IOException {
    for (int round = 0; round < ROUNDS; round++) {
      Map<String, String> fields = new HashMap<>();
      IntStream.range(0, random.nextInt(5)).forEach(i -> fields.put(text(), text()));
      List<String> flat = new ArrayList<>();
      fields.forEach((name, value) -> Collections.addAll(flat, name, value));
      int opaque = random.nextInt();
      ByteBuffer written = ClientFrameCodec.head(code, opaque, InboundFrame.RESPONSE, flat, 0);
      byte[] head = new byte[written.remaining()];
      written.get(head);

      assertThat(ClientFrameCodec.read(new ByteArrayInputStream(head)))
          .as("seed %d", seed)
          .isEqualTo(
              new InboundFrame(
                  code, opaque, InboundFrame.RESPONSE, "", fields, ByteBuffer.allocate(0)));
      head[random.nextInt(head.length)] = (byte) random.nextInt();
      assertThatCode(() -> ParsersFuzzTest.readsOrRefuses(head))
          .as("seed %d", seed)
          .doesNotThrowAnyException();
    }
  }

  @Test
  void aDamagedMessageIsReadOrRefused() {
    for (int round = 0; round < ROUNDS; round++) {
      String body = text();
      byte[] message = ScriptedServer.message(round, body);
      StoredMessage read = StoredMessage.allOf(ByteBuffer.wrap(message)).get(0);

      assertThat(StoredMessage.decompress(read.body(), 0))
          .as("seed %d", seed)
          .isEqualTo(body.getBytes(UTF_8));
      message[random.nextInt(message.length)] = (byte) random.nextInt();
      assertThatCode(() -> ParsersFuzzTest.readsOrRefuses(message))
          .as("seed %d", seed)
          .doesNotThrowAnyException();
    }
  }

  @Test
  void anotherProtocolIsNamedAsTheCause() {
    assertThatThrownBy(() ->
            ClientFrameCodec.read(new ByteArrayInputStream("HTTP/1.1 400 Bad".getBytes(UTF_8))))
        .isInstanceOf(ProtocolException.class)
        .hasMessageContaining("check the port");
  }

  @Test
  void jsonHasALimitOfDepth() {
    assertThatThrownBy(() -> JsonElement.parse("[".repeat(100_000)))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void aCompressedBodyCountsUnpacked() throws IOException {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (OutputStream out = new DeflaterOutputStream(packed)) {
      out.write(new byte[StoredMessage.MAX_DECOMPRESSED_BYTES + 1]);
    }
    ByteBuffer body = ByteBuffer.wrap(packed.toByteArray());

    assertThatThrownBy(() -> StoredMessage.decompress(body, 0x301)).hasMessageContaining("64 MiB");
    assertThatThrownBy(() -> StoredMessage.decompress(body, 0x101)).hasMessageContaining("LZ4");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "a\u0002TRAN_MSG\u0001true", "half \uD83E"})
  void textStaysText(String unfit) {
    Outgoing message = Outgoing.to("orders", "");

    assertThatThrownBy(() -> message.property("name", unfit))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> message.property(unfit, "value"))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> message.tag(unfit)).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> message.orderedBy(unfit)).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void aPropertyIsReplacedAndThoseOfServersAreRefused() {
    Outgoing message =
        Outgoing.to("orders", "").property("ab", "1").property("b", "2").property("ab", "3");

    assertThat(message.find("ab")).contains("3");
    assertThat(message.find("b")).contains("2");
    assertThatThrownBy(() -> message.property("TRAN_MSG", "true")).hasMessageContaining("TRAN_MSG");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "bank", "bank:0", "bank:98760", "http://bank:9876", "a:1 b:2"})
  void aWrongAddressIsRefusedWithAnExample(String servers) {
    assertThatThrownBy(() -> EscrowClient.at(servers)).hasMessageContaining("127.0.0.1:9876");
  }

  @Test
  void anIpv6AddressMayHaveBrackets() {
    assertThat(ServerEndpoint.parse("[::1]:9876"))
        .isEqualTo(ServerEndpoint.parse("::1:9876"))
        .isEqualTo(new ServerEndpoint("::1", 9876));
  }
}

package io.escrowmq.server.rest.bodies;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.server.rest.bodies.BodyPreview.Kind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.QueueId;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.zip.DeflaterOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class BodyPreviewTest {

  @Test
  void jsonIsLaidOutAndKeepsEveryDigitAndMember() {
    String json = "{\"b\":1.10, \"a\":[1e400,{}, [ ]],\"b\":\"{\\\"x\\\":[1]}\"}";
    assertThat(preview(json.getBytes(UTF_8), 0, 1_000))
        .isEqualTo(
            new BodyPreview(
                Kind.JSON,
                """
                {
                  "b": 1.10,
                  "a": [
                    1e400,
                    {},
                    []
                  ],
                  "b": "{\\"x\\":[1]}"
                }\
                """,
                false,
                null));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "plain",
        "<b>x</b>",
        "{",
        "{\"a\":1} {}",
        "[1,]",
        "{\"a\":\"b}",
        "17",
        "{a:1}"
      })
  void whatIsNoJsonStaysAsItIs(String text) {
    assertThat(preview(text.getBytes(UTF_8), 0, 1_000))
        .isEqualTo(new BodyPreview(Kind.TEXT, text, false, null));
  }

  @Test
  void jsonThatWouldGrowWithoutEndStaysAsItIs() {
    String deep = "[".repeat(900) + "1,".repeat(3_000) + "1" + "]".repeat(900);
    assertThat(preview(deep.getBytes(UTF_8), 0, 16_000).kind()).isEqualTo(Kind.TEXT);
    String deeper = "[".repeat(5_000) + "]".repeat(5_000);
    assertThat(preview(deeper.getBytes(UTF_8), 0, 16_000).kind()).isEqualTo(Kind.TEXT);
  }

  @Test
  void bytesAreShownInHex() {
    assertThat(preview(new byte[] {0, 1, (byte) 0xFF}, 0, 100))
        .isEqualTo(new BodyPreview(Kind.HEX, "00 01 ff", false, null));
    BodyPreview many = preview(new byte[5_000], 0, 4_000);
    assertThat(many.cut()).isTrue();
    assertThat(many.text().lines()).hasSize(64);
  }

  @Test
  void aCharacterThatIsCutIsNoFaultOfTheText() {
    assertThat(preview("aé".getBytes(UTF_8), 0, 2))
        .isEqualTo(new BodyPreview(Kind.TEXT, "a", true, null));
    assertThat(preview(new byte[] {'a', (byte) 0xC3}, 0, 2).kind()).isEqualTo(Kind.HEX);
  }

  @Test
  void aCompressedBodyIsUnpackedAsFarAsItIsShown() throws IOException {
    assertThat(preview(zlib("[1]".getBytes(UTF_8)), MessageFormat.FLAG_COMPRESSED, 100).text())
        .isEqualTo("[\n  1\n]");
    byte[] bomb = zlib(new byte[64 << 20]);
    assertThat(bomb).hasSizeLessThan(100_000);
    DecompressedBody beginning =
        DecompressedBody.of(message(bomb, MessageFormat.FLAG_COMPRESSED), 512);
    assertThat(beginning.truncated()).isTrue();
    assertThat(beginning.bytes().capacity()).isLessThan(1_000);
  }

  @Test
  void whatCannotBeUnpackedSaysHowItIsPacked() throws IOException {
    byte[] zstd = {0x28, (byte) 0xB5, 0x2F, (byte) 0xFD, 1};
    assertThat(preview(zstd, MessageFormat.FLAG_COMPRESSED, 100))
        .isEqualTo(new BodyPreview(Kind.HEX, "28 b5 2f fd 01", false, "zstd"));
    byte[] half = java.util.Arrays.copyOf(zlib(new byte[1_000]), 8);
    assertThat(preview(half, MessageFormat.FLAG_COMPRESSED, 2_000).packed()).isEqualTo("unknown");
    assertThat(preview(new byte[0], MessageFormat.FLAG_COMPRESSED, 100).text()).isEmpty();
  }

  private static byte[] zlib(byte[] plain) throws IOException {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (DeflaterOutputStream out = new DeflaterOutputStream(packed)) {
      out.write(plain);
    }
    return packed.toByteArray();
  }

  private static BodyPreview preview(byte[] body, int flag, int mostBytes) {
    return BodyPreview.of(message(body, flag), mostBytes);
  }

  private static Message message(byte[] body, int flag) {
    return new MessageBuilder().queue(new QueueId("t", 0)).systemFlag(flag).body(body).build();
  }
}

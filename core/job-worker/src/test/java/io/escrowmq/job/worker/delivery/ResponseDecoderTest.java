package io.escrowmq.job.worker.delivery;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.http.HttpHeaders;
import java.nio.charset.Charset;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ResponseDecoderTest {
  @ParameterizedTest
  @ValueSource(strings = {"utf-8", "ISO-8859-1", "UTF-16"})
  void anAnswerIsDecompressedAndConvertedToUtf8(Charset charset) throws IOException {
    assertThat(
            decode(
                "GZIP",
                "text/plain; Charset=\"" + charset + "\"",
                gzip("Müller".getBytes(charset))))
        .asString(UTF_8)
        .isEqualTo("Müller");
  }

  @Test
  void theLimitCountsAfterDecompression() throws IOException {
    byte[] compressed = gzip(new byte[ResponseDecoder.MAX_ANSWER_BYTES + 1]);
    assertThatThrownBy(() -> decode("gzip", "", compressed))
        .hasMessageContaining("larger than 1 MiB");
  }

  @ParameterizedTest
  @CsvSource({
    "br, '', compressed with br",
    "gzip, '', not valid gzip",
    "'', a/b;charset=utf-8, charset utf-8",
    "'', a/b;charset=?, charset ?"
  })
  void anUnreadableAnswerIsRejected(String encoding, String type, String cause) {
    assertThatThrownBy(() -> decode(encoding, type, new byte[] {-1}))
        .isInstanceOf(DeliveryException.class)
        .hasMessageContaining(cause);
  }

  private static byte[] decode(String encoding, String type, byte[] body) {
    return ResponseDecoder.decode(
        HttpHeaders.of(
            Map.of("Content-Encoding", List.of(encoding), "Content-Type", List.of(type)),
            (_, _) -> true),
        body);
  }

  private static byte[] gzip(byte[] plain) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (GZIPOutputStream out = new GZIPOutputStream(bytes)) {
      out.write(plain);
    }
    return bytes.toByteArray();
  }
}

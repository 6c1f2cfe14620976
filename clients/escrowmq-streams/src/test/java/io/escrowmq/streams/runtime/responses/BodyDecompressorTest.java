package io.escrowmq.streams.runtime.responses;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.luben.zstd.ZstdOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.zip.DeflaterOutputStream;
import net.jpountz.lz4.LZ4FrameOutputStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Bodies are compressed with the streams that the official producer uses. */
final class BodyDecompressorTest {
  private static final int LZ4 = 0x101;
  private static final int ZSTD = 0x201;
  private static final int ZLIB = 0x301;
  private static final byte[] TEXT = "payment ".repeat(8_192).getBytes(UTF_8);

  private static byte[] compressed(int flag, int copies) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (OutputStream out =
        switch (flag) {
          case LZ4 -> new LZ4FrameOutputStream(bytes);
          case ZSTD -> new ZstdOutputStream(bytes);
          default -> new DeflaterOutputStream(bytes);
        }) {
      for (int i = 0; i < copies; i++) {
        out.write(TEXT);
      }
    }
    return bytes.toByteArray();
  }

  @ParameterizedTest
  @ValueSource(ints = {LZ4, ZSTD, ZLIB})
  void aBodyIsRestoredAndATruncatedBodyIsRejected(int flag) throws IOException {
    byte[] body = compressed(flag, 1);
    assertThat(BodyDecompressor.decompress(body, flag)).isEqualTo(TEXT);
    assertThatThrownBy(
            () -> BodyDecompressor.decompress(Arrays.copyOf(body, body.length / 2), flag))
        .hasMessageContaining("damaged");
  }

  @ParameterizedTest
  @ValueSource(ints = {LZ4, ZSTD})
  void theLimitCountsAfterDecompression(int flag) throws IOException {
    byte[] body = compressed(flag, 1_025);
    assertThatThrownBy(() -> BodyDecompressor.decompress(body, flag))
        .hasMessageContaining("larger than 64 MiB");
  }
}

package io.escrowmq.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.Deflater;
import org.junit.jupiter.api.Test;

final class CompressionFormatTest {
  private static ByteBuffer zlib(Deflater deflater, int plainBytes) {
    ByteBuffer packed = ByteBuffer.allocateDirect(4096).position(3);
    deflater.setInput(new byte[plainBytes]);
    deflater.finish();
    deflater.deflate(packed);
    deflater.end();
    return packed.flip().position(3).asReadOnlyBuffer();
  }

  @Test
  void prefixIsBoundedAndLeavesTheBufferUnchanged() throws IOException {
    ByteBuffer packed = zlib(new Deflater(), 100_000);
    assertThat(CompressionFormat.isZlib(packed)).isTrue();
    assertThat(CompressionFormat.ZLIB.prefix(packed, 10)).hasSize(10);
    assertThat(CompressionFormat.ZLIB.prefix(packed, 200_000)).hasSize(100_000);
    assertThat(packed.position()).isEqualTo(3);
  }

  @Test
  void truncatedDataIsRejected() {
    ByteBuffer packed = zlib(new Deflater(), 100_000).limit(20);
    assertThatThrownBy(() -> CompressionFormat.ZLIB.length(packed, 200_000))
        .isInstanceOf(IOException.class);
  }

  @Test
  void dataThatNeedsADictionaryIsNotReadAsEmpty() {
    Deflater deflater = new Deflater();
    deflater.setDictionary(new byte[8]);
    ByteBuffer packed = zlib(deflater, 100);
    assertThatThrownBy(() -> CompressionFormat.ZLIB.length(packed, 200))
        .hasMessageContaining("dictionary");
  }
}

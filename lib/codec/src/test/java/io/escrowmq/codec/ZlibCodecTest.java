package io.escrowmq.codec;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ZlibCodecTest {

  @ParameterizedTest
  @CsvSource({
    "0, 1, 0",
    "1, 1, 1",
    "16384, 256, 1",
    "16385, 4, 2",
    "262144, 256, 16",
    "262144, 1, 16"
  })
  void slicesFormOneStream(int length, int distinctBytes, int expectedSlices) {
    Random random = new Random(length);
    byte[] plain = new byte[length];
    for (int i = 0; i < length; i++) {
      plain[i] = (byte) random.nextInt(distinctBytes);
    }
    AtomicInteger slices = new AtomicInteger();

    byte[] compressed = ZlibCodec.compressInSlices(plain, slices::incrementAndGet);

    assertThat(ZlibCodec.decompress(ByteBuffer.wrap(compressed), length)).isEqualTo(plain);
    assertThat(slices).hasValue(expectedSlices);
  }
}

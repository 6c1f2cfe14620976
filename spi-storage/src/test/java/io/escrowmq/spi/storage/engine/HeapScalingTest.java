package io.escrowmq.spi.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class HeapScalingTest {
  @Test
  void sizesHalveWithTheHeapBetween512And64Megabytes() {
    assertThat(
            LongStream.of(8_192, 512, 494, 384, 247, 128, 80, 61, 16)
                .map(heapMb -> HeapScaling.scale(64, heapMb << 20)))
        .containsExactly(64L, 64L, 64L, 32L, 32L, 16L, 8L, 8L, 8L);
  }
}

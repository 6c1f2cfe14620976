package io.escrowmq.storage.commitlog.log;

import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RingMemoryTest {

  @ParameterizedTest
  @ValueSource(ints = {4096, RingMemory.MIN_LAZY_BYTES})
  void theMemoryIsAlignedZeroedAndWritableToItsEnd(int bytes) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment memory = RingMemory.allocate(bytes, arena);

      assertThat(memory.byteSize()).isEqualTo(bytes);
      assertThat(memory.address() % 4096).isZero();
      assertThat(memory.get(JAVA_LONG, bytes - 8)).isZero();
      memory.asByteBuffer().putLong(bytes - 8, -1);
      assertThat(memory.get(JAVA_LONG, bytes - 8)).isEqualTo(-1);
    }
  }
}

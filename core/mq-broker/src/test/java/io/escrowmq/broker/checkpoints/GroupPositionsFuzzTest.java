package io.escrowmq.broker.checkpoints;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.spi.storage.QueueId;
import java.util.Base64;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Positions come from clients: any bytes are either refused, or survive a round trip. */
final class GroupPositionsFuzzTest {

  @FuzzTest(maxDuration = "60s")
  void decode(byte[] bytes) {
    GroupPositions positions;
    try {
      positions = GroupPositions.decode(Base64.getEncoder().encodeToString(bytes));
    } catch (IllegalArgumentException expected) {
      assertThat(expected.getMessage()).isNotBlank();
      return;
    }
    assertThat(GroupPositions.decode(positions.encode())).isEqualTo(positions);
  }

  @Test
  void randomPositionsAndTheirMutations() {
    Random random = new Random(1);
    for (int round = 0; round < 1_000; round++) {
      GroupPositions positions =
          new GroupPositions("incarnation", random.nextLong(), new TreeMap<>());
      random
          .ints(random.nextInt(8), 0, 1_024)
          .forEach(it ->
              positions
                  .queues()
                  .put(
                      new QueueId("topic-" + it % 3, it),
                      new GroupPositions.Position(random.nextLong(Long.MAX_VALUE), it)));
      assertThat(GroupPositions.decode(positions.encode())).isEqualTo(positions);
      byte[] bytes = Base64.getDecoder().decode(positions.encode());
      bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      decode(bytes);
    }
  }
}

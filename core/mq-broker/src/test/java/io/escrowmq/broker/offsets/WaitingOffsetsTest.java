package io.escrowmq.broker.offsets;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class WaitingOffsetsTest {

  @Test
  void behavesLikeASortedMap() {
    long seed = Long.getLong("escrowmq.seed", 1);
    Random random = new Random(seed);
    WaitingOffsets offsets = new WaitingOffsets();
    NavigableMap<Long, WaitingOffsets.Row> model = new TreeMap<>();
    for (int step = 0; step < 10_000; step++) {
      long offset = random.nextInt(200);
      boolean growing = step / 1_000 % 2 == 0;
      if (random.nextInt(10) >= (growing ? 8 : 1)) {
        assertThat(offsets.remove(offset)).as("seed %s", seed).isSameAs(model.remove(offset));
      } else if (!model.containsKey(offset)) {
        model.put(offset, new WaitingOffsets.Row(step));
        offsets.add(offset, model.get(offset));
      }
      assertThat(offsets.stream().boxed().toList())
          .as("seed %s", seed)
          .isEqualTo(model.keySet().stream().toList());
    }
  }
}

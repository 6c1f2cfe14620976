package io.escrowmq.rocksdb.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Test;

/** A store with a limit of 1,024 MB that grows by 200 MB. */
class SizeRetentionTriggerTest {

  private long sizeMb = 1024;

  @Test
  void retentionRunsWheneverTheLimitIsExceededByASixteenth() {
    assertThat(sizesAtRuns(_ -> 1024)).containsExactly(1088L, 1088L, 1088L);
  }

  @Test
  void aBlockedRetentionIsRepeatedOnlyAfterFurtherGrowth() {
    assertThat(sizesAtRuns(size -> size)).containsExactly(1088L, 1152L, 1216L);
  }

  private List<Long> sizesAtRuns(LongUnaryOperator retention) {
    List<Long> sizes = new ArrayList<>();
    SizeRetentionTrigger trigger =
        new SizeRetentionTrigger(
            1L << 30,
            () -> sizeMb << 20,
            () -> {
              sizes.add(sizeMb);
              sizeMb = retention.applyAsLong(sizeMb);
            });
    for (int i = 0; i < 200; i++) {
      sizeMb++;
      trigger.run();
    }
    return sizes;
  }
}

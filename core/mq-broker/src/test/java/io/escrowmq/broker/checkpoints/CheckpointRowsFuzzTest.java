package io.escrowmq.broker.checkpoints;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.broker.RowFuzzer;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class CheckpointRowsFuzzTest {
  private final RowFuzzer<CheckpointRow> checkpoints =
      new RowFuzzer<>(CheckpointRow::decode, CheckpointRow::encode);
  private final RowFuzzer<QueueResets> resets =
      new RowFuzzer<>(QueueResets::decode, QueueResets::encode);
  private final RowFuzzer<QueueLags> lags = new RowFuzzer<>(QueueLags::decode, QueueLags::encode);

  @FuzzTest(maxDuration = "60s")
  void decode(byte[] bytes) {
    checkpoints.check(bytes);
    resets.check(bytes);
    lags.check(bytes);
  }

  @Test
  void rowsAreReadBackAndDamageIsReported() {
    checkpoints.checkMutationsOf(new CheckpointRow(1, 2, 3, 4, 5, Set.of("a", "b")));
    resets.checkMutationsOf(new QueueResets(7, 1, List.of(new QueueResets.Reset(500, 2))));
    lags.checkMutationsOf(QueueLags.NONE.lagging(7, 1, 5).lagging(500, 9, 5));
  }
}

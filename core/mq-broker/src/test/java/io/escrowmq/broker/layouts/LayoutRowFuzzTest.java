package io.escrowmq.broker.layouts;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.broker.RowFuzzer;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import java.util.List;
import org.junit.jupiter.api.Test;

final class LayoutRowFuzzTest {
  private final RowFuzzer<LayoutRow> layouts =
      new RowFuzzer<>(LayoutRow::decode, it -> RowFuzzer.valueOf(it.put("key")));

  @FuzzTest(maxDuration = "60s")
  void decode(byte[] bytes) {
    layouts.check(bytes);
  }

  @Test
  void rowsAreReadBackAndDamageIsReported() {
    layouts.checkMutationsOf(
        new LayoutRow(
            TopicLayout.first(List.of(2)).resized(List.of(2, 4)),
            List.of(new LayoutRow.Epoch(2, List.of(7L, LayoutRow.OPEN))),
            List.of(new TopicLayout.Target(1, 3, 2)),
            true,
            List.of(1),
            true,
            false));
  }
}

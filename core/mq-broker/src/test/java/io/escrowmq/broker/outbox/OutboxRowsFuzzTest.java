package io.escrowmq.broker.outbox;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.broker.RowFuzzer;
import io.escrowmq.broker.recovery.MessageSummary;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import java.util.List;
import org.junit.jupiter.api.Test;

final class OutboxRowsFuzzTest {
  private final RowFuzzer<BatchRow> batches =
      new RowFuzzer<>(BatchRow::decode, it -> RowFuzzer.valueOf(it.put("key").orElseThrow()));
  private final RowFuzzer<SenderRow> senders =
      new RowFuzzer<>(SenderRow::decode, it -> RowFuzzer.valueOf(it.put()));
  private final RowFuzzer<SenderRewindRow> rewinds =
      new RowFuzzer<>(SenderRewindRow::decode, it -> RowFuzzer.valueOf(it.put()));

  private final RowFuzzer<ResendRow> resends =
      new RowFuzzer<>(ResendRow::decode, it -> RowFuzzer.valueOf(it.put()));

  @FuzzTest(maxDuration = "60s")
  void decode(byte[] bytes) {
    batches.check(bytes);
    senders.check(bytes);
    rewinds.check(bytes);
    resends.check(bytes);
  }

  @Test
  void rowsAreReadBackAndDamageIsReported() {
    batches.checkMutationsOf(
        new BatchRow(2, 1, 3, 4, true, List.of(new MessageSummary("id", "orders", 5))));
    senders.checkMutationsOf(new SenderRow("key", "origin", "ann", 1, 2, 3, 4));
    rewinds.checkMutationsOf(new SenderRewindRow("a/0", "b/0", "origin", "ann", 1, 2, 3, true, 4));
    resends.checkMutationsOf(new ResendRow("key", new OutboxReport.Resend(7, List.of("A", "B"))));
  }
}

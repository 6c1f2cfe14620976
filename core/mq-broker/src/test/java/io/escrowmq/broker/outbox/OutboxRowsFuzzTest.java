package io.escrowmq.broker.outbox;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.broker.RowFuzzer;
import io.escrowmq.broker.recovery.MessageSummary;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import java.util.HexFormat;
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

  private final RowFuzzer<ReportRow> reports =
      new RowFuzzer<>(ReportRow::decode, it -> RowFuzzer.valueOf(it.put()));

  @FuzzTest(maxDuration = "60s")
  void decode(byte[] bytes) {
    batches.check(bytes);
    senders.check(bytes);
    rewinds.check(bytes);
    resends.check(bytes);
    reports.check(bytes);
  }

  @Test
  void rowsAreReadBackAndDamageIsReported() {
    batches.checkMutationsOf(
        new BatchRow(2, 1, 3, 4, true, List.of(new MessageSummary("id", "orders", 5))));
    senders.checkMutationsOf(new SenderRow("key", "origin", "ann", 1, 2, 3, 4));
    rewinds.checkMutationsOf(new SenderRewindRow("a/0", "b/0", "origin", "ann", 1, 2, 3, true, 4));
    resends.checkMutationsOf(new ResendRow("key", new OutboxReport.Resend(7, List.of("A", "B"))));
    reports.checkMutationsOf(report(List.of("orders", "refunds")));
  }

  @Test
  void aReportOfAnEarlierReleaseHasNoTopics() {
    String stored =
        "01 0000000000000001 000172 000175 000164 0000000000000002 0000000000000003"
            + " 0000000000000004 0000 0000000000000005";
    Bytes value = Bytes.wrap(HexFormat.of().parseHex(stored.replace(" ", "")));

    assertThat(ReportRow.decode(new TableRow(Bytes.utf8("key"), value, 1)))
        .isEqualTo(report(List.of()));
    assertThat(RowFuzzer.valueOf(report(List.of("orders")).put()).toArray())
        .startsWith(value.toArray());
  }

  private static ReportRow report(List<String> topics) {
    return new ReportRow(
        new OutboxLease("key", 1, "r").withUser("u"),
        new OutboxReport("d", 2, 3, 4, ""),
        5,
        topics);
  }
}

package io.escrowmq.broker.forwarding;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.broker.RowFuzzer;
import io.escrowmq.broker.recovery.MessageSummary;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ForwardRowsFuzzTest {
  private final RowFuzzer<ForwardRows.BatchHeader> headers =
      new RowFuzzer<>(
          row -> ForwardRows.BatchHeader.decode(1, row), ForwardRows.BatchHeader::encode);
  private final RowFuzzer<List<ForwardedMessage>> messages =
      new RowFuzzer<>(
          row -> ForwardRows.decodeMessages(1, row.value().toArray()),
          it -> Bytes.wrap(ForwardRows.encodeMessages(it)));
  private final RowFuzzer<EnqueueRecord> records =
      new RowFuzzer<>(EnqueueRecord::decode, EnqueueRecord::encode);
  private final RowFuzzer<LostBatches> losses =
      new RowFuzzer<>(LostBatches::decode, LostBatches::encode);

  @FuzzTest(maxDuration = "60s")
  void decode(byte[] bytes) {
    headers.check(bytes);
    messages.check(bytes);
    records.check(bytes);
    losses.check(bytes);
  }

  @Test
  void rowsAreReadBackAndDamageIsReported() {
    headers.checkMutationsOf(new ForwardRows.BatchHeader(1, 3, 2, 9, 5, 6, 7));
    records.checkMutationsOf(
        new EnqueueRecord(3, 5, List.of(new MessageSummary("id", "orders", 7))));
    losses.checkMutationsOf(new LostBatches(1, 3, 2));
    messages.checkMutationsOf(
        List.of(
            new ForwardedMessage(
                1, new MessageBuilder().queue(new QueueId("orders", 0)).build(), 5)));
  }
}

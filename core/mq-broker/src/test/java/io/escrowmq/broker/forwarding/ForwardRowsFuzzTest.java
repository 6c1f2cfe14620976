package io.escrowmq.broker.forwarding;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.broker.RowFuzzer;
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

  @FuzzTest(maxDuration = "60s")
  void decode(byte[] bytes) {
    headers.check(bytes);
    messages.check(bytes);
  }

  @Test
  void rowsAreReadBackAndDamageIsReported() {
    headers.checkMutationsOf(new ForwardRows.BatchHeader(1, 3, 2, 9, 5, 6, 7));
    messages.checkMutationsOf(
        List.of(
            new ForwardedMessage(
                1, new MessageBuilder().queue(new QueueId("orders", 0)).build(), 5)));
  }
}

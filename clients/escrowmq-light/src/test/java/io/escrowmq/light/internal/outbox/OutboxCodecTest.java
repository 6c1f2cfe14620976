package io.escrowmq.light.internal.outbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Loss;
import io.escrowmq.light.internal.outbox.OutboxBrokers.LossKind;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Reconciliation;
import io.escrowmq.light.internal.outbox.OutboxBrokers.SentBatch;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The decoder of refusals accepts bytes or throws its documented exception. */
final class OutboxCodecTest {

  @Test
  void damagedRefusalsAreDecodedOrRefused() {
    long seed = Long.getLong("escrowmq.seed", 1);
    Random random = new Random(seed);
    for (int round = 0; round < 1_000; round++) {
      byte[] bytes = HexFormat.of().parseHex("00000001000000000100026e6f");
      bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      assertThatCode(() -> anyRefusals(bytes)).as("seed %d", seed).doesNotThrowAnyException();
    }
  }

  @FuzzTest(maxDuration = "60s")
  void anyRefusals(byte[] bytes) {
    try {
      assertThat(OutboxCodec.decodeRefusals(ByteBuffer.wrap(bytes), 2))
          .allMatch(it -> it.index() == 0 || it.index() == 1);
    } catch (IllegalArgumentException refused) {
      assertThat(refused).hasMessageContaining("malformed");
    }
  }

  @Test
  void aReconciliationHasFixedBytes() {
    Reconciliation request =
        new Reconciliation(
            1,
            "o",
            2,
            List.of(new SentBatch("s", 3, 4)),
            List.of(new Loss(LossKind.SENDER, "s", 5, 6, 7, 8)));
    assertThat(HexFormat.of().formatHex(OutboxCodec.encodeReconciliation(request)))
        .isEqualTo(
            "0000000000000001"
                + "00016f"
                + "0000000000000002"
                + "0001"
                + "000173"
                + "00000000000000030000000000000004"
                + "0102"
                + "000173"
                + "00000000000000050000000000000006"
                + "00000000000000070000000000000008");
  }

  @Test
  void rejectedRowsHaveFixedBytesAndBoundedTexts() {
    var row = new OutboxBrokers.RejectedRow("i", "t", "k", "", 7, "r");
    assertThat(HexFormat.of().formatHex(OutboxCodec.encodeRejectedRows(List.of(row))))
        .isEqualTo(
            "0001" + "000169" + "000174" + "00016b" + "0000" + "0000000000000007" + "000172");
    String text = "张".repeat(30_000);
    var large = new OutboxBrokers.RejectedRow(text, text, text, text, 7, text);
    assertThat(OutboxCodec.encodeRejectedRows(List.of(large))).hasSizeLessThan(8_000);
  }
}

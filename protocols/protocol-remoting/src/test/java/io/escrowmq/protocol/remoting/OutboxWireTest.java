package io.escrowmq.protocol.remoting;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.protocol.remoting.request.OutboxBatchDecoder;
import io.escrowmq.protocol.remoting.wire.ProtocolException;
import io.escrowmq.protocol.remoting.wire.RemotingResponse;
import io.escrowmq.spi.protocol.OutboxBatch;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult.Fenced;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult.Refusal;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult.Refused;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult.Stored;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxPosition;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation.Kind;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation.Loss;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation.SentBatch;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.storage.Bytes;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * The bytes of {@code docs/internals/formats/outbox.md}. The light client's test has the same
 * bytes.
 */
final class OutboxWireTest {
  private static final String BATCH =
      "0000000169"
          + "00000001"
          + "0000000174"
          + "ffffffff"
          + "0000000000000005"
          + "000000056b01c3a402"
          + "0000000162";
  private static final String RECONCILIATION =
      "0000000000000001"
          + "00016f"
          + "0000000000000002"
          + "0001"
          + "000173"
          + "00000000000000030000000000000004"
          + "0102"
          + "000173"
          + "00000000000000050000000000000006"
          + "00000000000000070000000000000008";

  @Test
  void aBatchHasFixedBytes() {
    OutboxBatch batch = decode(HexFormat.of().parseHex(BATCH));
    assertThat(batch.identity().asUtf8()).isEqualTo("i");
    assertThat(batch.messages())
        .extracting(
            SendRequest::topic,
            SendRequest::queue,
            SendRequest::bornTimeMs,
            SendRequest::propertiesText,
            SendRequest::body)
        .containsExactly(tuple("t", -1, 5L, "k\u0001ä\u0002", UTF_8.encode("b")));
  }

  @Test
  void responsesHaveFixedFieldsAndBytes() {
    assertThat(OutboxRequestHandler.result(new Stored(2, false)).fields())
        .isEqualTo(Map.of("result", "STORED", "sequence", "2"));

    RemotingResponse refused =
        OutboxRequestHandler.result(new Refused(List.of(new Refusal(0, true, "no"))));
    assertThat(refused.fields()).isEqualTo(Map.of("result", "REFUSED"));
    assertThat(refused.body())
        .containsExactly(ByteBuffer.wrap(HexFormat.of().parseHex("00000001000000000100026e6f")));

    RemotingResponse fenced =
        OutboxRequestHandler.result(new Fenced(new OutboxPosition(7, "a", 3, 2, Bytes.utf8("i"))));
    assertThat(fenced.fields())
        .isEqualTo(
            Map.of(
                "result",
                "POSITION",
                "epoch",
                "7",
                "holder",
                "a",
                "sequence",
                "3",
                "lastBatchSequence",
                "2"));
    assertThat(fenced.body()).containsExactly(UTF_8.encode("i"));
  }

  @Test
  void aDamagedBatchIsDecodedOrRefused() {
    long seed = Long.getLong("escrowmq.seed", 1);
    Random random = new Random(seed);
    for (int round = 0; round < 1_000; round++) {
      byte[] bytes = HexFormat.of().parseHex(BATCH);
      byte[] truncated = Arrays.copyOf(bytes, random.nextInt(bytes.length));
      assertThatThrownBy(() -> decode(truncated))
          .as("seed %d", seed)
          .isInstanceOf(ProtocolException.class);
      bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      assertThatCode(() -> anyBatch(bytes)).as("seed %d", seed).doesNotThrowAnyException();
    }
  }

  @FuzzTest(maxDuration = "60s")
  void anyBatch(byte[] bytes) {
    try {
      assertThat(decode(bytes).messages()).hasSizeLessThanOrEqualTo(OutboxBatch.MAX_MESSAGES);
    } catch (ProtocolException refused) {
      assertThat(refused).hasMessageContaining("unreadable at byte");
    }
  }

  @Test
  void aReconciliationHasFixedBytes() {
    assertThat(
            OutboxBatchDecoder.decodeReconciliation(
                ByteBuffer.wrap(HexFormat.of().parseHex(RECONCILIATION))))
        .isEqualTo(
            new OutboxReconciliation(
                1,
                "o",
                2,
                List.of(new SentBatch("s", 3, 4)),
                List.of(new Loss(Kind.SENDER, "s", 5, 6, 7, 8))));
  }

  @Test
  void aDamagedReconciliationIsDecodedOrRefused() {
    long seed = Long.getLong("escrowmq.seed", 1);
    Random random = new Random(seed);
    for (int round = 0; round < 500; round++) {
      byte[] bytes = HexFormat.of().parseHex(RECONCILIATION);
      bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      assertThatCode(() -> anyReconciliation(bytes)).as("seed %d", seed).doesNotThrowAnyException();
    }
  }

  @FuzzTest(maxDuration = "60s")
  void anyReconciliation(byte[] bytes) {
    try {
      assertThat(OutboxBatchDecoder.decodeReconciliation(ByteBuffer.wrap(bytes)).batches())
          .hasSizeLessThan(bytes.length);
    } catch (ProtocolException refused) {
      assertThat(refused).hasMessageContaining("unreadable at byte");
    }
  }

  @Test
  void rejectedRowsHaveFixedBytesAndDamagedOnesAreDecodedOrRefused() {
    byte[] valid =
        HexFormat.of()
            .parseHex(
                "0001" + "000169" + "000174" + "00016b" + "0000" + "0000000000000007" + "000172");
    assertThat(OutboxBatchDecoder.decodeRejectedRows(ByteBuffer.wrap(valid)))
        .containsExactly(new OutboxReport.RejectedRow("i", "t", "k", "", 7, "r"));
    assertThatThrownBy(() -> OutboxBatchDecoder.decodeRejectedRows(ByteBuffer.allocate(0)))
        .isInstanceOf(ProtocolException.class);
    long seed = Long.getLong("escrowmq.seed", 1);
    Random random = new Random(seed);
    for (int round = 0; round < 500; round++) {
      byte[] bytes = valid.clone();
      bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      assertThatCode(() -> anyRejectedRows(bytes)).as("seed %d", seed).doesNotThrowAnyException();
    }
  }

  @FuzzTest(maxDuration = "60s")
  void anyRejectedRows(byte[] bytes) {
    try {
      assertThat(OutboxBatchDecoder.decodeRejectedRows(ByteBuffer.wrap(bytes)))
          .hasSizeLessThanOrEqualTo(OutboxReport.MAX_LISTED_ROWS);
    } catch (ProtocolException refused) {
      assertThat(refused).hasMessageContaining("unreadable at byte");
    }
  }

  private static OutboxBatch decode(byte[] bytes) {
    return OutboxBatchDecoder.decode(
        new OutboxLease("bank", 1, "a"),
        1,
        ByteBuffer.wrap(bytes),
        "",
        new InetSocketAddress(InetAddress.getLoopbackAddress(), 1));
  }
}

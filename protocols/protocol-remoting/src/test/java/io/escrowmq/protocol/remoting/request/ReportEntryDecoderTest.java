package io.escrowmq.protocol.remoting.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.protocol.remoting.wire.ProtocolException;
import io.escrowmq.spi.protocol.ProgressReport.Entry;
import io.escrowmq.spi.protocol.ProgressReport.Outcome;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class ReportEntryDecoderTest {

  private static final String ENTRY =
      "03" + "0000000000000007" + "ffffffffffffffff" + "000000016b" + "0000000145" + "000000016d";

  @Test
  void anEntryHasFixedBytes() {
    assertThat(ReportEntryDecoder.decode(ByteBuffer.wrap(HexFormat.of().parseHex(ENTRY))))
        .containsExactly(new Entry(Outcome.FAILED, 7, "k", -1, new ConsumerFailure("E", "m")));
  }

  @Test
  void aDamagedBodyIsDecodedOrRefused() {
    long seed = Long.getLong("escrowmq.seed", 1);
    Random random = new Random(seed);
    for (int round = 0; round < 500; round++) {
      byte[] bytes = HexFormat.of().parseHex(ENTRY);
      ByteBuffer truncated = ByteBuffer.wrap(Arrays.copyOf(bytes, random.nextInt(1, bytes.length)));
      assertThatThrownBy(() -> ReportEntryDecoder.decode(truncated))
          .as("seed %d", seed)
          .isInstanceOf(ProtocolException.class);
      bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      assertThatCode(() -> anyBody(bytes)).as("seed %d", seed).doesNotThrowAnyException();
    }
  }

  @FuzzTest(maxDuration = "60s")
  void anyBody(byte[] bytes) {
    try {
      assertThat(ReportEntryDecoder.decode(ByteBuffer.wrap(bytes)))
          .allMatch(it -> it.offset() >= 0);
    } catch (ProtocolException refused) {
      assertThat(refused).hasMessageContaining("unreadable at byte");
    }
  }
}

package io.escrowmq.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class BatchContentTest {
  private static final String BYTES =
      "01 00000001 0000000174 00000002 00000001 0000000162 0000000000000003 0000000000000004"
          + " 0000000174 0000000000000005 0000000000000006 00000002c3a4";

  private static byte[] bytes() {
    return HexFormat.of().parseHex(BYTES.replace(" ", ""));
  }

  @Test
  void hasAFixedFormat() {
    BatchContent content =
        new BatchContent(
            Map.of("t", 2),
            List.of(new OutboxRow(new RowId(3, 4), "t", 5, 6, 1, "ä", UTF_8.encode("b"))));
    assertThat(content.encode()).isEqualTo(bytes());
    assertThat(BatchContent.decode(bytes())).isEqualTo(content);
  }

  @Test
  void decodesOrRefusesDamagedBytes() {
    long seed = Long.getLong("escrowmq.seed", 1);
    System.out.println("escrowmq.seed=" + seed);
    Random random = new Random(seed);
    for (int round = 0; round < 500; round++) {
      byte[] bytes = bytes();
      bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      decodesOrRefuses(bytes);
    }
  }

  @FuzzTest(maxDuration = "60s")
  @Tag("campaign")
  void decodesOrRefuses(byte[] bytes) {
    if (bytes == null) {
      return;
    }
    try {
      BatchContent content = BatchContent.decode(bytes);
      assertThat(BatchContent.decode(content.encode())).isEqualTo(content);
    } catch (IllegalArgumentException refused) {
      assertThat(refused).hasMessageContaining("unknown format");
    }
  }
}

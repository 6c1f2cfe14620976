package io.escrowmq.outbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class BatchIdentityTest {
  @Test
  void hasAFixedFormat() {
    BatchIdentity identity =
        new BatchIdentity(2, 3, List.of(new RowId(4, -5)), 0, BatchIdentity.NOT_KEPT);
    ByteBuffer bytes =
        ByteBuffer.wrap(
            HexFormat.of()
                .parseHex(
                    "01"
                        + "0000000000000002"
                        + "0000000000000003"
                        + "0000000000000004"
                        + "fffffffffffffffb"));
    assertThat(identity.encode()).isEqualTo(bytes);
    assertThat(BatchIdentity.decode(bytes)).isEqualTo(identity);
    assertThat(identity.fingerprint()).isEqualTo(-7);
  }

  @Test
  void endsWithAPairThatNamesNoRow() {
    BatchIdentity identity = new BatchIdentity(2, 3, List.of(new RowId(4, 5)), 6, 7);
    assertThat(HexFormat.of().formatHex(identity.encode().array()))
        .endsWith("fffffffffffffffa0000000000000007");
    assertThat(BatchIdentity.decode(identity.encode())).isEqualTo(identity);
  }

  @Test
  void decodesOrRefusesRandomBytes() {
    long seed = Long.getLong("escrowmq.seed", 1);
    System.out.println("escrowmq.seed=" + seed);
    Random random = new Random(seed);
    for (int round = 0; round < 500; round++) {
      byte[] bytes = new byte[random.nextInt(1, 70)];
      random.nextBytes(bytes);
      bytes[0] = (byte) random.nextInt(1, 3);
      decodesOrRefuses(bytes);
    }
  }

  @FuzzTest(maxDuration = "60s")
  @Tag("campaign")
  void decodesOrRefuses(byte[] bytes) {
    if (bytes == null || bytes.length == 0) {
      return;
    }
    ByteBuffer buffer = ByteBuffer.wrap(bytes);
    if (bytes[0] == 1 && bytes.length > 1 && bytes.length % 16 == 1) {
      assertThat(BatchIdentity.decode(buffer).encode()).isEqualTo(buffer);
    } else {
      assertThatThrownBy(() -> BatchIdentity.decode(buffer)).hasMessageContaining("unknown format");
    }
  }
}

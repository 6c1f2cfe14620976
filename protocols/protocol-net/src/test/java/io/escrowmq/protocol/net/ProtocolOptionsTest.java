package io.escrowmq.protocol.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.storage.StorageOption;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ProtocolOptionsTest {

  @Test
  void sizesAtTheBoundsAreAccepted() {
    assertThat(size("4096")).isEqualTo(4096);
    assertThat(size("4KB")).isEqualTo(4096);
    assertThat(size("1024MB")).isEqualTo(1 << 30);
  }

  /** The last two values overflow to 16 MiB. */
  @ParameterizedTest
  @ValueSource(strings = {"4095", "3KB", "1025MB", "17592186044432MB", "-17592186044400MB"})
  void sizesOutsideTheBoundsAreRejected(String text) {
    assertThatThrownBy(() -> size(text))
        .isInstanceOf(BrokerException.class)
        .hasMessageContaining(text);
  }

  private static long size(String text) {
    return new ProtocolOptions("escrowmq.test", Map.of("size", text))
        .size(StorageOption.size("size", 8192, "A size."));
  }
}

package io.escrowmq.spi.storage.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

final class TornWriteSliceTest {
  private static final List<Integer> POSITIONS = List.of(0, 2, 4, 7, 9);

  @Test
  void theSlicesTogetherHaveEachPositionOnce() {
    assertThat(TornWriteContract.slice(POSITIONS, "1/1")).isEqualTo(POSITIONS);
    assertThat(TornWriteContract.slice(POSITIONS, "1/2")).containsExactly(0, 4, 9);
    assertThat(TornWriteContract.slice(POSITIONS, "2/2")).containsExactly(2, 7);
  }

  @Test
  void aSliceThatDoesNotExistIsRefused() {
    for (String slice : List.of("0/2", "3/2", "1/0", "2", "")) {
      assertThatThrownBy(() -> TornWriteContract.slice(POSITIONS, slice))
          .hasMessageContaining("must be N/COUNT");
    }
  }
}

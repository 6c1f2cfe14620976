package io.escrowmq.streams.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class BatchSizerTest {

  private final BatchSizer batchSizer = new BatchSizer();

  @Test
  void theFirstResultsOfNewTasksDoNotWaitForALongCycle() {
    assertThat(batchSizer.hasRoom(0, 20)).isFalse();

    for (int cycle = 0; cycle < 10; cycle++) {
      batchSizer.committed();
    }
    assertThat(batchSizer.hasRoom(0, 499)).isTrue();
    assertThat(batchSizer.hasRoom(0, 500)).isFalse();

    batchSizer.slowStart();
    assertThat(batchSizer.hasRoom(0, 20)).isFalse();
  }

  @Test
  void aRerunCommitsAfterItsFirstRound() {
    BatchSizer overflowing = new BatchSizer();
    overflowing.overflowed();
    assertThat(overflowing.hasRoom(0, 0)).isFalse();
    overflowing.committed();
    assertThat(overflowing.hasRoom(0, 0)).isTrue();
  }
}

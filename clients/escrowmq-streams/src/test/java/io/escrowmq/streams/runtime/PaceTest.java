package io.escrowmq.streams.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class PaceTest {

  private final Pace pace = new Pace();

  @Test
  void theFirstResultsOfNewTasksDoNotWaitForALongCycle() {
    assertThat(pace.hasRoom(0, 20)).isFalse();

    for (int cycle = 0; cycle < 10; cycle++) {
      pace.committed();
    }
    assertThat(pace.hasRoom(0, 499)).isTrue();
    assertThat(pace.hasRoom(0, 500)).isFalse();

    pace.beginSlowly();
    assertThat(pace.hasRoom(0, 20)).isFalse();
  }
}

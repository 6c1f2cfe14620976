package io.escrowmq.broker.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Verifies that periodic tasks share their wake-ups, and keep their periods. */
final class ThreadSchedulerTest {

  @ParameterizedTest
  @CsvSource({
    "1003, 1000, 997",
    "1100, 200, 100",
    "1101, 200, 299",
    "-1003, 1000, 1003",
    "1003, 199, 199",
    "1003, 0, 0"
  })
  void aLongDelayEndsAtTheNearestTick(long nowMs, long delayMs, long expectedMs) {
    assertThat(ThreadScheduler.untilNearestTickMs(nowMs, delayMs)).isEqualTo(expectedMs);
  }
}

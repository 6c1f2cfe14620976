package io.escrowmq.spi.storage.stalls;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class StallLogTest {

  private static final long MS = 1_000_000;

  /** The clock overflows during each test, as a monotonic clock may. */
  private long nanos = Long.MAX_VALUE - 5 * MS;

  private final StallLog stalls = new StallLog(() -> nanos);

  @Test
  void onlyThePartOfAStallWithinTheDelayCounts() {
    run(100, StallCause.CHECKPOINT);
    nanos += 25 * MS;

    assertThat(stalls.causeOfDelay(30 * MS)).isEqualTo(StallCause.OTHER);
    assertThat(stalls.causeOfDelay(40 * MS)).isEqualTo(StallCause.CHECKPOINT);
  }

  @Test
  void aPauseDuringASyncIsNotBlamedOnTheDisk() {
    run(30, StallCause.DISK, StallCause.GC);

    assertThat(stalls.causeOfDelay(30 * MS)).isEqualTo(StallCause.GC);
  }

  @Test
  void backgroundWorkCountsOnlyIfTheDiskWasSlow() {
    run(30, StallCause.BACKLOG);
    assertThat(stalls.causeOfDelay(30 * MS)).isEqualTo(StallCause.OTHER);

    run(30, StallCause.BACKLOG, StallCause.DISK);
    assertThat(stalls.causeOfDelay(30 * MS)).isEqualTo(StallCause.BACKLOG);
  }

  @Test
  void concurrentOperationsCountOnce() {
    run(8, StallCause.DATABASE, StallCause.DATABASE);

    assertThat(stalls.causeOfDelay(30 * MS)).isEqualTo(StallCause.OTHER);
  }

  @Test
  void aQueueBehindMoreSyncsThanAreRememberedIsBlamedOnTheDisk() {
    for (int i = 0; i < 1000; i++) {
      nanos += MS;
      run(2, StallCause.DISK);
    }

    assertThat(stalls.causeOfDelay(3000 * MS)).isEqualTo(StallCause.DISK);
  }

  private void run(long durationMs, StallCause... concurrent) {
    long start = stalls.start();
    nanos += durationMs * MS;
    for (StallCause cause : concurrent) {
      stalls.end(cause, start);
    }
  }
}

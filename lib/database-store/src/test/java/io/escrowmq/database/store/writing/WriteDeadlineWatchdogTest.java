package io.escrowmq.database.store.writing;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Verifies when the watchdog fails writes and reports the database as hanging. */
class WriteDeadlineWatchdogTest {

  private static final long DEADLINE_MS = 1_000;

  private final ManualTimeSource time = new ManualTimeSource();
  private final StoreHealthTracker condition =
      new StoreHealthTracker(
          new CommitDurability(Set.of(), Set.of(), Optional.empty()), new StoreCounters());
  private final WriteDeadlineWatchdog watchdog =
      new WriteDeadlineWatchdog(
          new JobQueue(new JobQueue.Limits(1, 1, 1)),
          new ReceiptDispatcher(),
          condition,
          time,
          DEADLINE_MS);

  @AfterEach
  void close() {
    watchdog.close();
  }

  @Test
  void aDatabaseThatStaysSilentHangsUntilItAnswers() {
    watchdog.workStarted(List.of());
    for (int look = 0; look <= 10; look++) {
      assertThat(condition.isDown()).isFalse();
      time.advanceMs(DEADLINE_MS / 10);
      watchdog.check();
    }
    assertThat(condition.isDown()).isTrue();
    assertThat(condition.reason()).contains("has not answered for 1100 ms");
    watchdog.workFinished();
    assertThat(condition.health()).isEqualTo(StorageHealth.UP);
  }

  @Test
  void aServerThatStoodStillDoesNotBlameTheDatabase() {
    watchdog.workStarted(List.of());
    time.advance(Duration.ofHours(2));
    watchdog.check();
    assertThat(condition.isDown()).as("right after the pause").isFalse();
    time.advanceMs(DEADLINE_MS / 10);
    watchdog.check();
    assertThat(condition.isDown()).as("when the answer had time to arrive").isTrue();
  }
}

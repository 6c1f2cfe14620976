package io.escrowmq.server.outbox;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.outbox.OutboxStatus;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class StallTrackerTest {
  private final ManualTimeSource time = new ManualTimeSource();
  private final StallTracker tracker = new StallTracker(time);

  @Test
  void aStallLastsUntilRowsLeaveTheTableEvenIfTheLeaseMoves() {
    assertThat(afterFiveSeconds(4, 0, null)).isEmpty();
    assertThat(afterFiveSeconds(5, 0, "refused")).contains(new TableStall("refused", 0));
    assertThat(afterFiveSeconds(6, 0, null)).contains(new TableStall("refused", 5_000));
    assertThat(afterFiveSeconds(6, 0, "denied")).contains(new TableStall("denied", 10_000));
    assertThat(afterFiveSeconds(2, 0, null)).isEmpty();
  }

  @Test
  void rowsBehindARejectedRowDoNotProlongAStall() {
    assertThat(afterFiveSeconds(5, 5, "unreachable")).isPresent();
    assertThat(afterFiveSeconds(5, 5, null)).isEmpty();
  }

  private Optional<TableStall> afterFiveSeconds(
      long waiting, long blocked, @Nullable String problem) {
    time.advanceMs(5_000);
    tracker.onStatus(
        new OutboxStatus(false, waiting, Duration.ofMinutes(1), 0, blocked, 0, 0, problem));
    return tracker.stall();
  }
}

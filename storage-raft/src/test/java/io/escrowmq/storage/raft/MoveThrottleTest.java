package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class MoveThrottleTest {

  private static final long LIMIT = 1 << 20;
  private static final long BACKLOG_SECONDS = 100;

  private final ManualTimeSource clock = new ManualTimeSource();
  private final long beganMs = clock.nowMs();

  @ParameterizedTest
  @ValueSource(longs = {0, LIMIT / 2, 2 * LIMIT})
  void theBacklogShrinksAtTheLimitUnderAnyLoad(long writtenPerSecond) {
    LongSupplier end =
        () -> BACKLOG_SECONDS * LIMIT + writtenPerSecond * (clock.nowMs() - beganMs) / 1000;
    MoveThrottle throttle = new MoveThrottle(LIMIT, end, () -> true, clock);

    long copied = 0;
    while (copied < end.getAsLong() && clock.nowMs() - beganMs < 2000 * BACKLOG_SECONDS) {
      if (throttle.pause().isZero()) {
        copied += throttle.maxPartBytes();
        throttle.onReceived(throttle.maxPartBytes());
      }
      clock.advance(Duration.ofMillis(1));
    }

    assertThat((clock.nowMs() - beganMs) / 1000).isCloseTo(BACKLOG_SECONDS, withinPercentage(10));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 30, 100})
  void aLongRoundTripDoesNotSlowTheCopy(int roundTripMs) {
    Duration roundTrip = Duration.ofMillis(roundTripMs);
    MoveThrottle throttle = new MoveThrottle(LIMIT, () -> endAfter(roundTrip), () -> true, clock);

    long copied = 0;
    while (clock.nowMs() - beganMs < 1000 * BACKLOG_SECONDS) {
      Duration pause = throttle.pause();
      if (pause.isZero()) {
        int part = throttle.maxPartBytes();
        clock.advance(roundTrip.plusMillis(1000L * part / (4 * LIMIT)));
        throttle.onReceived(part);
        copied += part;
      } else {
        clock.advance(pause.plusMillis(1));
      }
    }

    assertThat(copied / BACKLOG_SECONDS).isCloseTo(LIMIT, withinPercentage(15));
  }

  @Test
  void aQueueOnTheLinkDoesNotEnlargeTheParts() {
    Iterator<Integer> roundTripsMs = List.of(1, 200).iterator();
    MoveThrottle throttle =
        new MoveThrottle(
            LIMIT, () -> endAfter(Duration.ofMillis(roundTripsMs.next())), () -> true, clock);
    while (roundTripsMs.hasNext()) {
      assertThat(throttle.pause()).isZero();
      clock.advance(Duration.ofSeconds(1));
    }

    assertThat(throttle.maxPartBytes()).isEqualTo(LIMIT / 64);
  }

  private long endAfter(Duration roundTrip) {
    clock.advance(roundTrip);
    return 0;
  }

  @Test
  void idleTimeAllowsNoBurst() {
    MoveThrottle throttle = new MoveThrottle(LIMIT, () -> 0, () -> true, clock);
    clock.advance(Duration.ofHours(1));
    assertThat(throttle.pause()).isZero();

    throttle.onReceived((int) LIMIT / 16);

    assertThat(throttle.pause()).isEqualTo(Duration.ofSeconds(1).dividedBy(16));
  }
}

package io.escrowmq.benchmarks.speed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.escrowmq.benchmarks.speed.LatencyTimeline.Second;
import io.escrowmq.benchmarks.speed.LatencyTimeline.Sends;
import io.escrowmq.benchmarks.speed.StallProbes.Stalls;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class LatencyTimelineTest {

  private static final long MS = 1_000_000;
  private static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");
  private static final long NOON_NANOS = -700 * MS;

  private static Interval at(long afterNoonMs, long lengthMs) {
    long startNanos = NOON_NANOS + afterNoonMs * MS;
    return new Interval(startNanos, startNanos + lengthMs * MS);
  }

  private static LatencyResult result(Stalls stalls, Interval... sends) {
    Measurement measurement = new Measurement(sends.length, 1, new ResourceUsage(0, 0, 0, 0, 0, 0));
    return new LatencyTimeline(NOON.plusMillis(300), NOON_NANOS + 300 * MS, stalls)
        .result(List.of(sends), measurement);
  }

  @Test
  void reportsTheSlowestSendOfAQuietSecondWithItsWallClockTime() {
    Stalls stalls = new Stalls(List.of(at(400, 9), at(500, 1)), List.of(at(400, 2)), List.of());

    assertThat(result(stalls, at(400, 20), at(500, 35), at(600, 21)).seconds())
        .containsExactly(
            new Second(new Sends(NOON.plusMillis(500), 35 * MS, 2, 2), 9 * MS, 2 * MS, 0, true));
  }

  @Test
  void aStallOfEitherProbeCountsInEverySecondThatItOverlaps() {
    Stalls stalls = new Stalls(List.of(at(995, 10)), List.of(at(3_100, 10)), List.of());

    List<Second> seconds =
        result(stalls, at(500, 30), at(1_500, 30), at(2_500, 30), at(3_500, 30)).seconds();

    assertThat(seconds).extracting(Second::quiet).containsExactly(false, false, true, false);
    assertThat(seconds)
        .extracting(second -> second.sends().slowWhileQuiet())
        .containsExactly(0L, 0L, 1L, 0L);
  }

  @Test
  void aSendThatRunsIntoAStallOfTheNextSecondIsNotSlowWhileQuiet() {
    Stalls stalls = new Stalls(List.of(at(1_001, 50)), List.of(), List.of());

    assertThat(result(stalls, at(999, 53)).seconds().getFirst().sends())
        .isEqualTo(new Sends(NOON.plusMillis(999), 53 * MS, 1, 0));
  }

  @Test
  void subtractsOnlyTheOverlapWithAPauseOfTheLoadGenerator() {
    Stalls stalls = new Stalls(List.of(), List.of(at(500, 40)), List.of(at(500, 40)));

    LatencyResult result = result(stalls, at(499, 43), at(530, 15), at(600, 25));

    assertThat(result.millis(0)).isCloseTo(3, withinPercentage(1));
    assertThat(result.millis(50)).isCloseTo(5, withinPercentage(1));
    assertThat(result.millis(100)).isCloseTo(25, withinPercentage(1));
  }
}

package io.escrowmq.streams.runtime;

import static io.escrowmq.streams.runtime.ArrivalPosition.stampOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.stream.coordinator.Plan;
import io.escrowmq.stream.coordinator.TaskRow;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A timeline that is not trimmed, as while a partition is parked. */
final class WatermarkTimelineTest {
  private static final int STEP = 1;

  private final WatermarkTimeline timeline = new WatermarkTimeline(topologyWithOneStep());

  private static CompiledTopology topologyWithOneStep() {
    CompiledTopology.Step step =
        new CompiledTopology.TimerStep(
            StateStore.ofValues("step"), List.of(), (state, it) -> {}, (state, it) -> {}, 0);
    return new CompiledTopology(
        "time",
        new Plan(List.of("in"), List.of(), List.of(), "", ""),
        Map.of(),
        Map.of(),
        List.of(step),
        List.of(TaskRow.SOURCE, "step"),
        true,
        false,
        stored -> topologyWithOneStep());
  }

  private void extend(long untilMs, long limitMs, long trustedMs) {
    timeline.append(
        timeline.end(), stampOf(untilMs), new long[] {Long.MAX_VALUE, limitMs}, trustedMs);
  }

  @Test
  void timeAloneAddsNoSegments() {
    for (long nowMs = 1_000; nowMs <= 100_000; nowMs += 100) {
      extend(nowMs, nowMs <= 50_000 ? 20_000 : 90_000, nowMs);
    }
    assertThat(timeline.segmentCount()).isEqualTo(2);
    assertThat(timeline.at(stampOf(10_050))[STEP]).isEqualTo(10_050);
    assertThat(timeline.at(stampOf(49_999))[STEP]).isEqualTo(20_000);
    assertThat(timeline.at(stampOf(60_050))[STEP]).isEqualTo(60_050);
    assertThat(timeline.at(stampOf(100_000))[STEP]).isEqualTo(90_000);
    assertThat(timeline.stampOfTimer(STEP, 10_050)).isEqualTo(stampOf(10_050) - 1);
    assertThat(timeline.stampOfTimer(STEP, 30_000)).isEqualTo(stampOf(50_000) - 1);
    assertThat(timeline.stampOfTimer(STEP, 60_050)).isEqualTo(stampOf(60_050) - 1);
  }

  @Test
  void aLaterTrustedTimeDoesNotChangeEarlierWatermarks() {
    extend(10_000, 90_000, 5_000);
    extend(20_000, 90_000, 20_000);
    assertThat(timeline.at(stampOf(9_000))[STEP]).isEqualTo(5_000);
    assertThat(timeline.at(stampOf(15_000))[STEP]).isEqualTo(15_000);
  }
}

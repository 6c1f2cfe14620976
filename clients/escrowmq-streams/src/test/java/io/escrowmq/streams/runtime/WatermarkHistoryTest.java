package io.escrowmq.streams.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.stream.coordinator.TaskRow;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The history as a task's row stores it ({@code docs/internals/formats/streams.md}). */
final class WatermarkHistoryTest {
  private static final String STORED = "(history)AoCAgAUUAghzdGVwAgIUgICABQaAgMACAg";

  @Test
  void aRowOfTheFirstReleaseHasItsWatermarkFromItsLastEventOn() {
    WatermarkHistory history =
        WatermarkHistory.of(new TaskRow.Progress(Map.of("", 7L), Map.of("", 900L), 1_000));
    assertThat(history.size()).isOne();
    assertThat(history.stamp(0)).isEqualTo(ArrivalPosition.stampOf(1_000));
    assertThat(history.watermarkBeforeMs(0)).isEqualTo(ActiveTask.NO_TIME);
    assertThat(history.watermarkBeforeMs(1)).isEqualTo(900);
  }

  @Test
  void aHistoryReplacesTheStoredOneAndKeepsItsFormat() {
    WatermarkHistory history = WatermarkHistory.of(new TaskRow.Progress(Map.of(), Map.of(), 0));
    history.add(ArrivalPosition.stampOf(10), 1);
    history.add(ArrivalPosition.stampOf(20), 2);
    history.add(ArrivalPosition.stampOf(20), 3);
    history.add(ArrivalPosition.stampOf(30), 4);
    Map<String, Long> watermarks = new HashMap<>(Map.of("", 4L));
    history.save(watermarks);
    WatermarkHistory.Checkpoint checkpoint =
        new WatermarkHistory.Checkpoint(
            ArrivalPosition.stampOf(20),
            10,
            Map.of("step", 1L),
            WatermarkHistory.Checkpoint.encode(List.of(7L, 0L)));
    history.trim(checkpoint);
    history.save(watermarks);
    assertThat(watermarks).isEqualTo(Map.of("", 4L, STORED, 2L, "(processed)DgA", 0L));

    WatermarkHistory read = WatermarkHistory.of(new TaskRow.Progress(Map.of(), watermarks, 30));
    assertThat(read.checkpoint()).isEqualTo(checkpoint);
    assertThat(read.checkpoint().processedEvents()).containsExactly(7L, 0L);
    assertThat(read.size()).isEqualTo(2);
    assertThat(read.activeBeforeMs(0)).isEqualTo(10);
    assertThat(read.watermarkBeforeMs(0)).isEqualTo(1);
    assertThat(read.watermarkBeforeMs(1)).isEqualTo(3);
    assertThat(read.stamp(1)).isEqualTo(ArrivalPosition.stampOf(30));

    TaskRow.Progress ofRelease110 = new TaskRow.Progress(Map.of(), Map.of("", 4L, STORED, 2L), 30);
    assertThat(WatermarkHistory.of(ofRelease110).checkpoint().processedEvents()).isEmpty();
  }
}

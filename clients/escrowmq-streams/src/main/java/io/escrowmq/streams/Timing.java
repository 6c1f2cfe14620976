package io.escrowmq.streams;

import io.escrowmq.stream.coordinator.TaskRow;
import io.escrowmq.streams.runtime.Program;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Describes where a stream's event time comes from.
 * @param upstream the watermarks that the stream waits for
 * @param clocks for events that have not been repartitioned yet, the steps that assigned their event time
 */
record Timing(List<Program.Upstream> upstream, List<Clock> clocks) {
  /**
   * The step that assigned the event time to the events of a topic.
   */
  record Clock(String topic, Node step) {}

  static Timing of(String topic, Node source) {
    return new Timing(
        List.of(new Program.Upstream(topic, TaskRow.SOURCE, 0)), List.of(new Clock(topic, source)));
  }

  /**
   * Returns the timing of results that may lag a step's watermark by the given delay.
   */
  static Timing behind(String step, long delayMs) {
    return new Timing(List.of(new Program.Upstream("", step, delayMs)), List.of());
  }

  Timing setBy(Node step) {
    if (upstream.stream().anyMatch(it -> it.topic().isEmpty())) {
      throw new IllegalArgumentException(
          "timestamps has to come before keyBy: results have the time of their events or windows");
    }
    return new Timing(
        upstream, clocks.stream().map(it -> new Clock(it.topic(), step)).distinct().toList());
  }

  Timing and(Timing other) {
    return new Timing(both(upstream, other.upstream), both(clocks, other.clocks));
  }

  private static <T> List<T> both(List<T> some, List<T> others) {
    Set<T> all = new LinkedHashSet<>(some);
    all.addAll(others);
    return List.copyOf(all);
  }
}

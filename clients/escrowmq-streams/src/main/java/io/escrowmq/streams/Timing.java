package io.escrowmq.streams;

import io.escrowmq.stream.coordinator.TaskRow;
import io.escrowmq.streams.runtime.Program;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Where the time of a stream comes from.
 *
 * @param upstream the watermarks that it waits for
 * @param clocks for events that have not been at a partition yet: who gave them their time
 */
record Timing(List<Program.Upstream> upstream, List<Clock> clocks) {
  /** The step that gave events of a topic their time. */
  record Clock(String topic, Node step) {}

  static Timing of(String topic, Node source) {
    return new Timing(
        List.of(new Program.Upstream(topic, TaskRow.SOURCE, 0)), List.of(new Clock(topic, source)));
  }

  /** Of results that may lie so far behind the watermark of a step. */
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

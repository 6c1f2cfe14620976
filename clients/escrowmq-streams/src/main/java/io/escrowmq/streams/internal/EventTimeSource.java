package io.escrowmq.streams.internal;

import io.escrowmq.stream.coordinator.TaskRow;
import io.escrowmq.streams.runtime.CompiledTopology;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Describes where a stream's event time comes from.
 *
 * @param upstream the watermarks that the stream waits for
 * @param timestampSteps for events that have not been repartitioned yet, the steps that assigned
 *     their event time
 */
public record EventTimeSource(
    List<CompiledTopology.Upstream> upstream, List<TimestampStep> timestampSteps) {
  /** The step that assigned the event time to the events of a topic. */
  public record TimestampStep(String topic, TopologyNode step) {}

  public static EventTimeSource of(String topic, TopologyNode source) {
    return new EventTimeSource(
        List.of(new CompiledTopology.Upstream(topic, TaskRow.SOURCE, 0)),
        List.of(new TimestampStep(topic, source)));
  }

  /**
   * Returns the event-time source of a step's results, whose event times may be up to {@code
   * delayMs} behind the step's watermark.
   */
  public static EventTimeSource behind(String step, long delayMs) {
    return new EventTimeSource(
        List.of(new CompiledTopology.Upstream("", step, delayMs)), List.of());
  }

  public EventTimeSource setBy(TopologyNode step) {
    if (upstream.stream().anyMatch(it -> it.topic().isEmpty())) {
      throw new IllegalArgumentException(
          "timestamps() must be called before keyBy(): results already have the time of"
              + " their events or windows");
    }
    return new EventTimeSource(
        upstream,
        timestampSteps.stream().map(it -> new TimestampStep(it.topic(), step)).distinct().toList());
  }

  public EventTimeSource and(EventTimeSource other) {
    return new EventTimeSource(
        both(upstream, other.upstream), both(timestampSteps, other.timestampSteps));
  }

  private static <T> List<T> both(List<T> some, List<T> others) {
    Set<T> all = new LinkedHashSet<>(some);
    all.addAll(others);
    return List.copyOf(all);
  }
}

package io.escrowmq.benchmarks.streams.shared;

import java.util.List;

/** The settings that differ from Flink's defaults and affect its speed, as {@code key=value}. */
public final class FlinkSettings {
  private FlinkSettings() {}

  /**
   * Returns the settings tuned for one measurement. Results become visible only at a checkpoint, so
   * the checkpoint interval trades throughput against latency.
   */
  public static List<String> of(Job.Part part) {
    return List.of(
        "parallelism.default=" + Runtime.getRuntime().availableProcessors(),
        "pipeline.object-reuse=true",
        "execution.checkpointing.interval=" + (part == Job.Part.BACKLOG ? "500ms" : "50ms"));
  }
}

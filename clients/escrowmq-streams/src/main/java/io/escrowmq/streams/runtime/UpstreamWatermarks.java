package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * The watermarks from one fetch response of a broker, which show how far the broker's tasks had
 * committed. Not thread-safe.
 *
 * <p>A source that has read its queue to the end and has been idle long enough does not hold back
 * other tasks: its watermark is the broker's clock.
 */
final class UpstreamWatermarks {
  /** The watermark when there is no task. */
  static final long UNLIMITED = Long.MAX_VALUE;

  private final long nowMs;
  private final long silentSinceMs;
  private final long idleTimeMs;

  /**
   * A time after this one is in the future by both clocks, so it was recorded while one of them was
   * wrong.
   */
  private final long futureMs;

  private final Map<TaskName, ReadEvents.Standing> tasks = new HashMap<>();
  private final Map<CompiledTopology.Upstream, Lowest> lowest = new HashMap<>();
  private final Set<TaskName> own;

  /**
   * The lowest watermark.
   *
   * @param ofOthers the lowest watermark excluding the tasks of this task runner
   */
  record Lowest(long ofAll, long ofOthers) {}

  /**
   * Creates the watermarks from a response. {@code own} contains this task runner's tasks if the
   * response is from their broker.
   */
  UpstreamWatermarks(ReadEvents.Answer answer, Set<TaskName> own, InstanceSettings settings) {
    this.nowMs = answer.nowMs();
    long idleSinceMs = nowMs - settings.idleAfter().toMillis();
    this.silentSinceMs = answer.servingSinceMs() <= idleSinceMs ? idleSinceMs : Long.MIN_VALUE;
    this.idleTimeMs = Math.min(nowMs, settings.latestMs());
    this.futureMs = Math.max(nowMs, settings.latestMs());
    this.own = own;
    answer.tasks().forEach(it -> tasks.put(it.name(), it));
  }

  long nowMs() {
    return nowMs;
  }

  Lowest lowest(CompiledTopology.Upstream upstream) {
    return lowest.computeIfAbsent(upstream, this::findLowest);
  }

  private Lowest findLowest(CompiledTopology.Upstream upstream) {
    long ofAll = UNLIMITED;
    long ofOthers = UNLIMITED;
    for (ReadEvents.Standing task : tasks.values()) {
      if (task.name().topic().equals(upstream.topic())) {
        TaskRow.Progress progress = task.progress();
        long watermark =
            progress.watermarks().getOrDefault(upstream.watermark(), ActiveTask.NO_TIME);
        long time =
            timeOf(
                upstream,
                task.name(),
                watermark,
                progress.position(TaskRow.SOURCE),
                progress.activeMs());
        ofAll = Math.min(ofAll, time);
        ofOthers = own.contains(task.name()) ? ofOthers : Math.min(ofOthers, time);
      }
    }
    return new Lowest(ofAll, ofOthers);
  }

  /**
   * Returns the event time that a task of this broker has reached, given its watermark, position
   * and last activity.
   */
  long timeOf(
      CompiledTopology.Upstream upstream,
      TaskName name,
      long watermark,
      long position,
      long activeMs) {
    ReadEvents.Standing reported = name.isPartition() ? null : tasks.get(name);
    if (reported != null && position >= reported.end()) {
      if (upstream.watermark().equals(TaskRow.ARRIVAL)) {
        return nowMs;
      }
      if (activeMs <= silentSinceMs || (activeMs > futureMs && silentSinceMs != Long.MIN_VALUE)) {
        return Math.max(watermark, idleTimeMs);
      }
    }
    return watermark == ActiveTask.NO_TIME ? watermark : watermark - upstream.delayMs();
  }
}

package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * What one answer of a broker says about time: how far its tasks had committed. For one thread.
 *
 * <p>A source that has read its queue to the end, and has been silent for long enough, holds nobody
 * back: its watermark is the broker's clock.
 */
final class News {
  /** Of no task at all. */
  static final long UNLIMITED = Long.MAX_VALUE;

  private final long nowMs;
  private final long silentSinceMs;
  private final long idleTimeMs;

  /** What is later by both clocks was written down while one of them was wrong. */
  private final long futureMs;

  private final Map<TaskName, ReadEvents.Standing> tasks = new HashMap<>();
  private final Map<Program.Upstream, Lowest> lowest = new HashMap<>();
  private final Set<TaskName> own;

  /**
   * The lowest watermark.
   *
   * @param ofOthers without the tasks of this lane
   */
  record Lowest(long ofAll, long ofOthers) {}

  /** {@code own} are the tasks of this lane, if the answer is of their broker. */
  News(ReadEvents.Answer answer, Set<TaskName> own, Settings settings) {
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

  Lowest lowest(Program.Upstream upstream) {
    return lowest.computeIfAbsent(upstream, this::findLowest);
  }

  private Lowest findLowest(Program.Upstream upstream) {
    long ofAll = UNLIMITED;
    long ofOthers = UNLIMITED;
    for (ReadEvents.Standing task : tasks.values()) {
      if (task.name().topic().equals(upstream.topic())) {
        TaskRow.Progress progress = task.progress();
        long watermark = progress.watermarks().getOrDefault(upstream.watermark(), Task.NO_TIME);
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

  /** The time that a task of this broker has reached, if it stands like this. */
  long timeOf(
      Program.Upstream upstream, TaskName name, long watermark, long position, long activeMs) {
    ReadEvents.Standing told = name.isPartition() ? null : tasks.get(name);
    if (told != null && position >= told.end()) {
      if (upstream.watermark().equals(TaskRow.ARRIVAL)) {
        return nowMs;
      }
      if (activeMs <= silentSinceMs || (activeMs > futureMs && silentSinceMs != Long.MIN_VALUE)) {
        return Math.max(watermark, idleTimeMs);
      }
    }
    return watermark == Task.NO_TIME ? watermark : watermark - upstream.delayMs();
  }
}

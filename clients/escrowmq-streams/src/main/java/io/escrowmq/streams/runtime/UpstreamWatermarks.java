package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/**
 * The watermarks and frontiers from one fetch response of a broker, which show how far the broker's
 * tasks had committed. Not thread-safe.
 */
final class UpstreamWatermarks {
  private final ReadEvents.Answer answer;
  private final InstanceSettings settings;
  private final Set<TaskName> own;
  private final long trustedNowMs;
  private final List<SourceProgress> sources = new ArrayList<>();
  private final List<ReadEvents.Standing> partitions = new ArrayList<>();
  private final Map<String, ReadEvents.Writer> writers = new HashMap<>();
  private final Map<String, Long> frontiers = new HashMap<>();

  /**
   * Creates the watermarks from a response. {@code own} contains this task runner's tasks if the
   * response is from their broker.
   */
  UpstreamWatermarks(
      ReadEvents.Answer answer, Set<TaskName> own, TaskRunner.RunnerContext runnerContext) {
    // Copy the response without its pages of events, so that this object does not keep the events
    // in memory.
    this.answer =
        new ReadEvents.Answer(
            answer.nowMs(),
            answer.servingSinceMs(),
            answer.revision(),
            List.of(),
            answer.tasks(),
            answer.frontierMs(),
            answer.writers(),
            answer.frontierSequence());
    this.settings = runnerContext.settings();
    this.own = own;
    this.trustedNowMs = settings.trustedMs(answer.nowMs());
    answer.writers().forEach(it -> writers.put(it.topic(), it));
    for (ReadEvents.Standing task : answer.tasks()) {
      if (task.name().isPartition()) {
        partitions.add(task);
      } else {
        sources.add(progressOf(task));
      }
    }
  }

  private SourceProgress progressOf(ReadEvents.Standing task) {
    TaskRow.Progress progress = task.progress();
    boolean drained = progress.position(TaskRow.SOURCE) >= task.end();
    long frontier =
        progress
            .watermarks()
            .getOrDefault(ArrivalPosition.frontierName(TaskRow.SOURCE), ArrivalPosition.NONE);
    return new SourceProgress(
        task.name(),
        progress.watermarks().getOrDefault(TaskRow.SOURCE, ActiveTask.NO_TIME),
        progress.activeMs(),
        drained ? brokerFrontier() : frontier,
        drained,
        () -> WatermarkHistory.of(progress));
  }

  long nowMs() {
    return answer.nowMs();
  }

  /** Returns the broker's clock, or the instance's clock if the broker's is too far ahead of it. */
  long trustedNowMs() {
    return trustedNowMs;
  }

  /** Returns the stamp before which the response's end offsets include all messages. */
  long brokerFrontier() {
    return ArrivalPosition.frontierOf(answer);
  }

  List<SourceProgress> sources() {
    return sources;
  }

  Collection<ReadEvents.Writer> writers() {
    return writers.values();
  }

  /** Whether the task runner owns all tasks of the broker. */
  boolean ownsAll() {
    return own.size() == answer.tasks().size();
  }

  boolean hasTopic(String topic) {
    return sources.stream().anyMatch(it -> it.name().topic().equals(topic));
  }

  /** Returns the arrival time that a stamp stands for. No watermark exceeds it. */
  long timeOf(long stamp) {
    return Math.min(ArrivalPosition.toMs(stamp), trustedNowMs);
  }

  /** Returns the watermark of the applications that write a topic, or {@link Long#MAX_VALUE}. */
  long writerWatermarkMs(String topic) {
    ReadEvents.Writer writer = writers.isEmpty() ? null : writers.get(topic);
    return writer == null ? Long.MAX_VALUE : writer.watermarkMs();
  }

  /** Whether the source's queue is idle at the source's frontier. */
  boolean isIdle(SourceProgress source) {
    long arrivalMs = timeOf(source.frontier());
    return arrivalMs
        >= idleFromMs(source.name().topic(), source.activeMs(), source.drained(), arrivalMs);
  }

  /**
   * Returns the arrival time from which a queue is idle, or {@link Long#MAX_VALUE} for never.
   *
   * @param activeMs the arrival time at which a pause in the queue's events begins
   * @param drained whether no event follows the pause
   * @param untilMs the arrival time up to which the pause is known to last
   */
  long idleFromMs(String topic, long activeMs, boolean drained, long untilMs) {
    // If another stream application writes the topic, a pause that further events follow never
    // counts as idle. The pause may have been an outage of that application.
    if (!drained && !writers.isEmpty() && writers.containsKey(topic)) {
      return Long.MAX_VALUE;
    }
    long servingSinceMs = answer.servingSinceMs();
    // A time that is in the future by both clocks was recorded while one of them was wrong.
    boolean future = activeMs > answer.nowMs() && activeMs > settings.latestMs();
    long sinceMs = future ? servingSinceMs : activeMs;
    // The time before the broker began serving does not count as idle, because no client could
    // send.
    sinceMs = servingSinceMs <= untilMs ? Math.max(sinceMs, servingSinceMs) : sinceMs;
    return sinceMs + settings.idleAfter().toMillis();
  }

  /** Returns the name under which a partition reports how far the timers of a store have fired. */
  static String firedName(String store) {
    return "(fired)" + store;
  }

  /**
   * Returns the lowest frontier of a step or store among the partitions, or {@link
   * ArrivalPosition#UNLIMITED} if there are none.
   */
  long lowestFrontier(String step) {
    return ofPartitions(ArrivalPosition.frontierName(step), ArrivalPosition.NONE)
        .min()
        .orElse(ArrivalPosition.UNLIMITED);
  }

  long highestFrontier(String step) {
    return ofPartitions(ArrivalPosition.frontierName(step), ArrivalPosition.NONE)
        .max()
        .orElse(ArrivalPosition.NONE);
  }

  /**
   * Returns the time up to which all partitions have fired the timers of a store, or {@link
   * Long#MAX_VALUE} if that time follows from their frontiers.
   */
  long firedMs(String store) {
    return ofPartitions(firedName(store), writers.isEmpty() ? Long.MAX_VALUE : ActiveTask.NO_TIME)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  private LongStream ofPartitions(String name, long absent) {
    return partitions.stream()
        .mapToLong(it -> it.progress().watermarks().getOrDefault(name, absent));
  }

  /** Returns the stamp before which the broker's tasks have sent all their events to a step. */
  long frontier(CompiledTopology.Repartition step) {
    return frontiers.computeIfAbsent(
        step.name(),
        name -> {
          // Every source counts, because a resent dead letter can enter at any step.
          long lowest =
              sources.stream()
                  .mapToLong(SourceProgress::frontier)
                  .min()
                  .orElse(ArrivalPosition.UNLIMITED);
          for (CompiledTopology.Upstream upstream : step.upstream()) {
            if (upstream.topic().isEmpty()) {
              lowest = Math.min(lowest, lowestFrontier(upstream.watermark()));
            }
          }
          return lowest;
        });
  }

  /**
   * The progress of a task that reads a topic.
   *
   * @param activeMs the arrival time of its last event
   * @param frontier a lower bound on the stamps of the events that it has not processed
   * @param drained whether it has processed its whole queue
   * @param history only for a topic whose watermark a step waits for
   */
  record SourceProgress(
      TaskName name,
      long watermarkMs,
      long activeMs,
      long frontier,
      boolean drained,
      Supplier<WatermarkHistory> history) {
    /** Returns the uncommitted progress of one of the task runner's own tasks. */
    static SourceProgress of(InputQueue queue) {
      ActiveTask task = queue.source.activeTask();
      return new SourceProgress(
          task.name(),
          task.current.watermarks[0],
          task.current.activeMs,
          queue.frontier(),
          queue.isDrained(),
          () -> requireNonNull(task.current.history));
    }
  }
}

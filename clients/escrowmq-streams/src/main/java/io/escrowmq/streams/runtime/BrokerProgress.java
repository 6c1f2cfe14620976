package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.stream.coordinator.DelayHistory;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/**
 * The committed progress of all tasks on one broker, as one fetch response reports it. For each
 * task, it has the watermarks and the frontier, which is the stamp (arrival time) before which the
 * task has processed all events. Not thread-safe.
 */
final class BrokerProgress {
  private final ReadEvents.Answer answer;
  private final InstanceSettings settings;
  private final Set<TaskName> own;
  private final long trustedNowMs;
  private final List<SourceProgress> sources = new ArrayList<>();
  private final List<ReadEvents.Standing> partitions = new ArrayList<>();
  private final Map<String, ReadEvents.Writer> writers = new HashMap<>();
  private final Map<String, DelayHistory> delays = new HashMap<>();
  private final Map<String, Long> frontiers = new HashMap<>();

  /**
   * Reads the progress from a fetch response. {@code own} contains this task runner's tasks if the
   * response is from the runner's own broker, and is empty otherwise.
   */
  BrokerProgress(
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
    answer.delays().forEach(it -> delays.put(it.topic(), it));
    for (ReadEvents.Standing task : answer.tasks()) {
      if (task.name().isPartition()) {
        partitions.add(task);
      } else {
        sources.add(progressOf(task, runnerContext.topology()));
      }
    }
  }

  private SourceProgress progressOf(ReadEvents.Standing task, CompiledTopology topology) {
    TaskRow.Progress progress = task.progress();
    Map<String, Long> loads = topology.loadsOf(task.name().topic());
    boolean drained =
        progress.position(TaskRow.SOURCE) >= task.end() && !TableReload.isPending(progress, loads);
    long lastDrained = progress.watermarks().getOrDefault(drainedName(loads), ArrivalPosition.NONE);
    long frontier =
        progress
            .watermarks()
            .getOrDefault(ArrivalPosition.frontierName(TaskRow.SOURCE), lastDrained);
    return new SourceProgress(
        task.name(),
        progress.watermarks().getOrDefault(TaskRow.SOURCE, ActiveTask.NO_TIME),
        progress.activeMs(),
        drained ? brokerFrontier() : frontier,
        drained,
        () -> WatermarkHistory.of(progress));
  }

  /**
   * Returns the map key under which a task reports its frontier after it has drained its queue. The
   * key names the topic's latest {@link TableReload load}, because a replaced instance can still
   * report a queue that the new topology reads again.
   */
  static String drainedName(Map<String, Long> loads) {
    return "(drained)" + loads.values().stream().reduce(0L, Math::max);
  }

  long nowMs() {
    return answer.nowMs();
  }

  /** Returns the broker's clock, or the instance's clock if the broker's is too far ahead of it. */
  long trustedNowMs() {
    return trustedNowMs;
  }

  /**
   * Returns the broker's frontier: every message with a lower stamp (arrival time) lies before the
   * end offsets in this response.
   */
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

  /**
   * Converts a stamp to its arrival time in milliseconds, capped by the current time. The result is
   * an upper bound on the watermarks of events that arrived with that stamp.
   */
  long timeOf(long stamp) {
    return Math.min(ArrivalPosition.toMs(stamp), trustedNowMs);
  }

  /**
   * Returns the watermark of the other stream applications that write to a topic, or {@link
   * Long#MAX_VALUE} if there are none.
   */
  long writerWatermarkMs(String topic) {
    ReadEvents.Writer writer = writers.isEmpty() ? null : writers.get(topic);
    return writer == null ? Long.MAX_VALUE : writer.watermarkMs();
  }

  /** Returns the past delay of a sender that limits a topic's watermark at an arrival time. */
  Optional<DelayHistory.Delay> delayAt(String topic, long arrivalMs) {
    DelayHistory history = delays.isEmpty() ? null : delays.get(topic);
    return history == null ? Optional.empty() : history.at(arrivalMs);
  }

  /**
   * Whether an input queue had been without events for the idle timeout, at the arrival time up to
   * which its task has progressed.
   */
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
    // In a topic that another stream application writes, a pause between two events never counts as
    // idle, because the pause may have been an outage of that application.
    if (!drained && !writers.isEmpty() && writers.containsKey(topic)) {
      return Long.MAX_VALUE;
    }
    long servingSinceMs = answer.servingSinceMs();
    // If the last activity lies in the future by both the broker's and the instance's clock, it was
    // recorded while a clock was wrong, and is ignored.
    boolean future = activeMs > answer.nowMs() && activeMs > settings.latestMs();
    long sinceMs = future ? servingSinceMs : activeMs;
    // The time before the broker began serving does not count as idle, because no client could
    // send.
    sinceMs = servingSinceMs <= untilMs ? Math.max(sinceMs, servingSinceMs) : sinceMs;
    return sinceMs + settings.idleAfter().toMillis();
  }

  /**
   * Returns the map key under which a partition reports the event time up to which it has fired the
   * timers of a store.
   */
  static String firedName(String store) {
    return "(fired)" + store;
  }

  /**
   * Returns the stamp before which all partitions on the broker have sent all results of a step or
   * store, or {@link ArrivalPosition#UNLIMITED} if the broker has no partitions.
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
   * Returns the event time up to which all partitions on the broker have fired the timers of a
   * store. Partitions report this time only if task runners may compute different watermarks. A
   * partition without a report counts as {@link Long#MAX_VALUE}, or as {@code NO_TIME} if another
   * application writes an input topic.
   */
  long firedMs(String store) {
    return ofPartitions(firedName(store), writers.isEmpty() ? Long.MAX_VALUE : ActiveTask.NO_TIME)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /** Returns the number of events that each partition has committed. */
  Map<Integer, Long> processedEvents() {
    Map<Integer, Long> events = new HashMap<>();
    partitions.forEach(
        it -> events.put(it.name().number(), it.progress().position(ReadEvents.Standing.EVENTS)));
    return events;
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
          // Wait for all input queues, not only those upstream of the step, because a resent dead
          // letter can enter at any step.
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
   * @param activeMs the arrival time of the task's last event
   * @param frontier a lower bound on the stamps of the events that it has not processed
   * @param drained whether it has processed its whole queue
   * @param history supplies the queue's watermark history, which exists only if a step depends on
   *     the topic's watermark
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

package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.DelayHistory;
import io.escrowmq.streams.runtime.BrokerProgress.SourceProgress;
import io.escrowmq.streams.runtime.WatermarkHistory.Checkpoint;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Extends a task runner's {@link WatermarkTimeline} from the histories of all input queues, and
 * trims the histories of the runner's own queues. Not thread-safe.
 */
final class WatermarkTracker {
  /**
   * The number of points (entries) in one queue's watermark history at which reading from input
   * topics pauses until the partitions catch up. One round adds at most {@link
   * BatchSizer#MAX_EVENTS} further points, so the history still fits into the task's row.
   */
  private static final int MAX_POINTS_OF_QUEUE = 1_024;

  /** Like {@link #MAX_POINTS_OF_QUEUE}, for the histories of all queues together. */
  private static final int MAX_POINTS = 32_768;

  /**
   * If a task's stored row has more obsolete watermark history entries than this, the row is
   * rewritten even though the task has processed nothing. Rows should be small, because every fetch
   * response includes them.
   */
  private static final int MAX_OBSOLETE_POINTS = 32;

  /**
   * The watermark limit that stands for an idle queue. It is so high that only the arrival time
   * limits the watermark, but differs from {@link Long#MAX_VALUE}, which means that a step reads no
   * queue at all.
   */
  private static final long IDLE = Long.MAX_VALUE - 1;

  final WatermarkTimeline timeline;

  private final CompiledTopology topology;
  private final InstanceSettings.Time time;
  private final List<CompiledTopology.Repartition> timedSteps;
  private final FiredWatermarks fired;

  /** The newest response of each broker; empty until all brokers have responded. */
  private List<BrokerProgress> responses = List.of();

  private boolean responsesApplied;

  /**
   * The arrival time of the application's first event. No queue counts as idle before this time, so
   * the results do not depend on when the application was started.
   */
  private long firstArrivalMs = ActiveTask.NO_TIME;

  /** A position in the history of an input queue. */
  private static final class Cursor {
    private final SourceProgress source;
    private final BrokerProgress response;
    private final WatermarkHistory history;
    private int point;

    private Cursor(SourceProgress source, BrokerProgress response) {
      this.source = source;
      this.response = response;
      this.history = source.history().get();
    }

    private long watermarkMs() {
      return history.watermarkBeforeMs(point);
    }

    /**
     * Returns the arrival time of the last event before the cursor, capped by the time in the
     * task's row. The cap matters for a message that was stored while the broker's clock was ahead.
     */
    private long activeMs() {
      return Math.min(history.activeBeforeMs(point), source.activeMs());
    }
  }

  /**
   * Queues with a common watermark: a single queue, or all queues of a topic.
   *
   * @param steps the watermark indexes of the steps whose watermarks depend on these queues
   */
  @SuppressWarnings("ArrayRecordComponent")
  private record QueueGroup(List<Cursor> queues, int[] steps) {}

  WatermarkTracker(CompiledTopology topology, InstanceSettings.Time time) {
    this.topology = topology;
    this.time = time;
    this.timeline = new WatermarkTimeline(topology);
    this.timedSteps =
        topology.repartitions().stream().filter(CompiledTopology.Repartition::timed).toList();
    this.fired = new FiredWatermarks(topology);
  }

  /** Called when the task runner's tasks have changed, or a batch was rolled back. */
  void clear() {
    timeline.restart(Checkpoint.NONE);
    fired.clear();
    firstArrivalMs = ActiveTask.NO_TIME;
    responsesApplied = false;
  }

  void onResponses(List<BrokerProgress> newest) {
    responsesApplied &= newest.equals(responses);
    responses = newest;
  }

  /**
   * Whether other task runners may compute different watermarks than this one. That can happen if
   * another stream application writes to an input topic, or if a broker's clock is too far ahead to
   * be trusted.
   */
  boolean dependsOnTiming() {
    return responses.stream()
        .anyMatch(it -> !it.writers().isEmpty() || it.nowMs() != it.trustedNowMs());
  }

  /**
   * Extends the timeline from the in-memory progress of this runner's own tasks, which need not be
   * committed yet. Valid only if this task runner reads all input queues.
   */
  void extendFromOwn(List<InputQueue> sources, BrokerProgress home) {
    if (!timedSteps.isEmpty()) {
      fired.clear();
      extend(Map.of(home, sources.stream().map(SourceProgress::of).toList()));
    }
  }

  /**
   * Extends the timeline from the committed progress that the brokers have reported. Returns the
   * checkpoint at which the timeline had to begin again, if there is one.
   */
  Optional<Checkpoint> extendFromResponses() {
    if (timedSteps.isEmpty() || responsesApplied || responses.isEmpty()) {
      return Optional.empty();
    }
    responsesApplied = true;
    Map<BrokerProgress, List<SourceProgress>> sources = new HashMap<>();
    responses.forEach(it -> sources.put(it, it.sources()));
    fired.update(responses, timeline.end());
    return extend(sources);
  }

  private Optional<Checkpoint> extend(Map<BrokerProgress, List<SourceProgress>> sources) {
    List<Cursor> cursors = new ArrayList<>();
    long frontier = ArrivalPosition.UNLIMITED;
    for (Map.Entry<BrokerProgress, List<SourceProgress>> broker : sources.entrySet()) {
      for (SourceProgress source : broker.getValue()) {
        frontier = Math.min(frontier, source.frontier());
        if (topology.awaitsTopic(source.name().topic())) {
          cursors.add(new Cursor(source, broker.getKey()));
        }
      }
    }
    Checkpoint newest =
        cursors.stream()
            .map(it -> it.history.checkpoint())
            .max(Comparator.comparingLong(Checkpoint::stamp))
            .orElse(Checkpoint.NONE);
    boolean restarts = newest.stamp() > timeline.end();
    if (restarts) {
      timeline.restart(newest);
      firstArrivalMs = newest.firstArrivalMs();
    }
    if (frontier >= timeline.end() && frontier != ArrivalPosition.UNLIMITED) {
      long maxArrivalMs =
          sources.keySet().stream().mapToLong(BrokerProgress::trustedNowMs).max().orElseThrow();
      extendTo(frontier, cursors, maxArrivalMs);
    }
    return restarts ? Optional.of(newest) : Optional.empty();
  }

  private void extendTo(long frontier, List<Cursor> cursors, long maxArrivalMs) {
    List<QueueGroup> groups = groupsOf(cursors);
    long first = timeline.end();
    cursors.forEach(it -> it.point = it.history.countBefore(timeline.end()));
    while (first <= frontier) {
      long last = frontier;
      for (Cursor cursor : cursors) {
        last = Math.min(last, cursor.history.stamp(cursor.point));
      }
      findFirstArrival(cursors);
      while (first <= last) {
        appendSegment(groups, first, last, maxArrivalMs);
        first = timeline.end() + 1;
      }
      for (Cursor cursor : cursors) {
        cursor.point += cursor.history.stamp(cursor.point) == last ? 1 : 0;
      }
    }
  }

  private void findFirstArrival(List<Cursor> cursors) {
    if (firstArrivalMs == ActiveTask.NO_TIME) {
      firstArrivalMs =
          cursors.stream()
              .filter(it -> it.watermarkMs() != ActiveTask.NO_TIME)
              .mapToLong(Cursor::activeMs)
              .min()
              .orElse(ActiveTask.NO_TIME);
    }
  }

  private List<QueueGroup> groupsOf(List<Cursor> cursors) {
    Map<Object, QueueGroup> groups = new HashMap<>();
    for (Cursor cursor : cursors) {
      String topic = cursor.source.name().topic();
      groups
          .computeIfAbsent(
              time.perTopic() ? topic : cursor,
              it -> new QueueGroup(new ArrayList<>(), stepsReading(topic)))
          .queues()
          .add(cursor);
    }
    return List.copyOf(groups.values());
  }

  private int[] stepsReading(String topic) {
    return timedSteps.stream()
        .filter(it -> it.readsTopic(topic))
        .mapToInt(it -> topology.watermarks().indexOf(it.name()))
        .toArray();
  }

  /**
   * Extends the timeline over a range of stamps in which no queue has events. The range ends at
   * {@code last}, or earlier if a queue becomes idle or a delay ends before that.
   */
  private void appendSegment(List<QueueGroup> groups, long first, long last, long maxArrivalMs) {
    long firstMs = Math.min(ArrivalPosition.toMs(first), maxArrivalMs);
    long lastMs = Math.min(ArrivalPosition.toMs(last), maxArrivalMs);
    long[] limitsMs = fired.limitsMs();
    long nextChangeMs = Long.MAX_VALUE;
    long maxMs = time.followsClock() ? IDLE : newestEventMs(groups);
    for (QueueGroup group : groups) {
      long watermarkMs = ActiveTask.NO_TIME;
      long idleFromMs = Long.MIN_VALUE;
      long limitMs = maxMs;
      for (Cursor queue : group.queues()) {
        watermarkMs = Math.max(watermarkMs, queue.watermarkMs());
        idleFromMs = Math.max(idleFromMs, idleFromMs(queue, lastMs));
        String topic = queue.source.name().topic();
        limitMs = Math.min(limitMs, queue.response.writerWatermarkMs(topic));
        Optional<DelayHistory.Delay> delay = queue.response.delayAt(topic, firstMs);
        if (delay.isPresent()) {
          limitMs = Math.min(limitMs, delay.get().oldestMs());
          nextChangeMs = Math.min(nextChangeMs, delay.get().untilMs());
        }
      }
      if (idleFromMs > firstMs) {
        limitMs = Math.min(limitMs, watermarkMs);
        nextChangeMs = Math.min(nextChangeMs, idleFromMs);
      }
      for (int step : group.steps()) {
        limitsMs[step] = Math.min(limitsMs[step], limitMs);
      }
    }
    long end = nextChangeMs <= lastMs ? ArrivalPosition.stampOf(nextChangeMs) - 1 : last;
    timeline.append(first, end, limitsMs, maxArrivalMs);
  }

  private static long newestEventMs(List<QueueGroup> groups) {
    long newestMs = ActiveTask.NO_TIME;
    for (QueueGroup group : groups) {
      for (Cursor queue : group.queues()) {
        newestMs = Math.max(newestMs, queue.watermarkMs());
      }
    }
    return newestMs;
  }

  private long idleFromMs(Cursor queue, long untilMs) {
    boolean drained = queue.source.drained() && queue.point == queue.history.size();
    return firstArrivalMs == ActiveTask.NO_TIME
        ? Long.MAX_VALUE
        : queue.response.idleFromMs(
            queue.source.name().topic(),
            queue.watermarkMs() == ActiveTask.NO_TIME
                ? Math.max(firstArrivalMs, queue.activeMs())
                : queue.activeMs(),
            drained,
            untilMs);
  }

  /**
   * Removes the watermark history entries that all partitions have passed. Returns true if the
   * histories are still so long that reading from input topics must pause.
   */
  boolean trim(List<InputQueue> sources, long processedBefore, CommitBatch batch) {
    if (timedSteps.isEmpty()) {
      return false;
    }
    Checkpoint checkpoint = timeline.trim(processedBefore, firstArrivalMs, this::processedEvents);
    int points = 0;
    boolean full = false;
    for (InputQueue queue : sources) {
      ActiveTask task = queue.source.activeTask();
      WatermarkHistory history = task.current.history;
      if (history != null) {
        history.trim(checkpoint);
        points += history.size();
        full |= history.size() >= MAX_POINTS_OF_QUEUE;
        if (history.size() == 0
            && task.storedPoints() > MAX_OBSOLETE_POINTS
            && batch.fill() < 0.4) {
          batch.changed(task);
        }
      }
    }
    return full || points >= MAX_POINTS;
  }

  private List<Long> processedEvents() {
    NavigableMap<Integer, Long> events = new TreeMap<>();
    if (responses.size() > 1) {
      responses.forEach(it -> events.putAll(it.processedEvents()));
    }
    return IntStream.rangeClosed(0, events.isEmpty() ? -1 : events.lastKey())
        .mapToObj(it -> events.getOrDefault(it, 0L))
        .toList();
  }

  /**
   * Caps the watermark of each step that receives timer results at the time up to which other task
   * runners have fired their timers. The cap matters only if the runners' timelines differ: a
   * result from a runner with a lower watermark would otherwise be late.
   */
  private static final class FiredWatermarks {
    private final CompiledTopology topology;
    private long[] appliedMs = {};
    private long[] nextMs = {};

    /**
     * The stamp that the timeline must reach before {@link #nextMs} may be applied. Timer results
     * with lower stamps may still be waiting in a repartition queue.
     */
    private long nextFrom;

    private FiredWatermarks(CompiledTopology topology) {
      this.topology = topology;
    }

    private void clear() {
      appliedMs = new long[0];
    }

    private long[] limitsMs() {
      return appliedMs.length == 0 ? filled(Long.MAX_VALUE) : appliedMs.clone();
    }

    private long[] filled(long value) {
      long[] limitsMs = new long[topology.watermarks().size()];
      Arrays.fill(limitsMs, value);
      return limitsMs;
    }

    private void update(List<BrokerProgress> responses, long timelineEnd) {
      if (appliedMs.length > 0 && timelineEnd < nextFrom) {
        return;
      }
      long[] limitsMs = filled(Long.MAX_VALUE);
      nextFrom = ArrivalPosition.NONE;
      for (CompiledTopology.Repartition step : topology.repartitions()) {
        for (CompiledTopology.Upstream upstream : step.upstream()) {
          if (step.timed() && topology.hasTimerResults(upstream.watermark())) {
            limit(limitsMs, topology.watermarks().indexOf(step.name()), upstream, responses);
          }
        }
      }
      appliedMs =
          appliedMs.length > 0
              ? nextMs
              : Arrays.stream(limitsMs)
                  .map(it -> it == Long.MAX_VALUE ? it : ActiveTask.NO_TIME)
                  .toArray();
      nextMs = limitsMs;
    }

    private void limit(
        long[] limitsMs,
        int step,
        CompiledTopology.Upstream upstream,
        List<BrokerProgress> responses) {
      for (BrokerProgress response : responses) {
        long firedMs = response.firedMs(upstream.watermark());
        if (firedMs != Long.MAX_VALUE) {
          limitsMs[step] =
              Math.min(limitsMs[step], WatermarkTimeline.before(firedMs, upstream.delayMs()));
          nextFrom = Math.max(nextFrom, response.highestFrontier(upstream.watermark()));
        }
      }
    }
  }
}

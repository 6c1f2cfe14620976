package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.stream.coordinator.Take;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import io.escrowmq.streams.runtime.CommitBatch.ResultSlice;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A task that this instance owns. Used only by its task runner's thread, except for {@link
 * #status}.
 */
final class ActiveTask {
  /** The value of a watermark that has not been set yet. */
  static final long NO_TIME = Long.MIN_VALUE;

  /** The inputs by topic or step. In each list, the task's own broker comes first. */
  final Map<String, List<InputQueue>> inputs = new LinkedHashMap<>();

  /** A topology has few stores, so a search is faster than a hash lookup. */
  final List<StorePartition> stores = new ArrayList<>();

  /** In a partition of an ordered topology, the waiting events of each repartition step. */
  final List<ArrivalQueue> arrivals = new ArrayList<>();

  /** The watermarks at the time when this instance took the task. */
  private final long[] initialWatermarks;

  TaskState current;

  private final CompiledTopology compiledTopology;
  private final boolean beganEmpty;
  private TaskState beforeBatch;

  /** The last row that was put into a commit. */
  private TaskRow row;

  private volatile TaskRow committed;
  private volatile long lag;
  private final String home;

  /** The last event that was dropped as late, and when it was dropped. */
  record DroppedEvent(long timeMs, long atMs, RepartitionedEvent.Origin origin) {}

  /** The fields of the task's row that a batch changes, apart from the positions. */
  static final class TaskState {
    long[] watermarks;
    long activeMs;
    long events;
    long late;
    long failed;
    TaskRow.@Nullable Stop stop;
    String skip = "";

    /**
     * The number of results of the next message that earlier commits contain; see {@link
     * ResultSlice}.
     */
    long sentResults;

    @Nullable DroppedEvent dropped;

    /** Null unless the task reads a topic whose watermark a step waits for. */
    @Nullable WatermarkHistory history;

    /** True if the task must be included in the commit. */
    boolean changed;

    private TaskState(long[] watermarks) {
      this.watermarks = watermarks;
    }

    private TaskState copy() {
      TaskState copy = new TaskState(watermarks.clone());
      copy.activeMs = activeMs;
      copy.events = events;
      copy.late = late;
      copy.failed = failed;
      copy.stop = stop;
      copy.skip = skip;
      copy.sentResults = sentResults;
      copy.dropped = dropped;
      copy.history = history == null ? null : history.copy();
      return copy;
    }
  }

  /** Creates the task from its row. {@code brokers} lists the task's own broker first. */
  ActiveTask(TaskRow row, CompiledTopology compiledTopology, List<String> brokers) {
    this.row = row;
    this.home = brokers.get(0);
    this.committed = row;
    this.compiledTopology = compiledTopology;
    this.beganEmpty = row.size().rows() == 0;
    current =
        new TaskState(
            compiledTopology.watermarks().stream()
                .mapToLong(it -> row.progress().watermarks().getOrDefault(it, NO_TIME))
                .toArray());
    initialWatermarks = current.watermarks.clone();
    current.activeMs = row.progress().activeMs();
    current.events = row.counts().events();
    current.late = row.counts().late();
    current.failed = row.counts().failed();
    current.stop = row.stop().orElse(null);
    current.skip = row.skip();
    current.sentResults = row.progress().position(sentResultsName());
    if (!row.name().isPartition() && compiledTopology.awaitsTopic(row.name().topic())) {
      current.history = WatermarkHistory.of(row.progress());
    }
    beforeBatch = current;
    if (row.name().isPartition()) {
      compiledTopology.repartitions().forEach(step -> read(step.name(), brokers));
    } else {
      read(row.name().topic(), brokers.subList(0, 1));
      sourceQueue().bounds.preloadEnd = storedPreloadEnd();
    }
    if (row.name().isPartition() && compiledTopology.ordered()) {
      inputs.forEach(
          (step, queues) -> arrivals.add(new ArrivalQueue(step, queues, row.progress())));
    }
  }

  private String sentResultsName() {
    return TaskRow.input("(sent)", home);
  }

  private String preloadEndName() {
    return TaskRow.input("(preload)", home);
  }

  /**
   * Returns the stored offset at which a table's preloaded messages end, or {@link
   * InputQueue#UNKNOWN} if that offset may still change. The offset is fixed once the task has
   * processed a message, so that no later message overtakes a processed one.
   */
  private long storedPreloadEnd() {
    return compiledTopology.isPreloaded(name().topic()) && row.counts().events() == 0
        ? InputQueue.UNKNOWN
        : row.progress().position(preloadEndName());
  }

  private InputQueue sourceQueue() {
    return inputsOf(name().topic()).get(0);
  }

  private void read(String name, List<String> brokers) {
    inputs.put(
        name,
        brokers.stream()
            .map(broker -> new InputQueue.Source(this, broker, name))
            .map(source -> new InputQueue(source, row.progress().position(source.key())))
            .toList());
  }

  TaskName name() {
    return row.name();
  }

  Take.Held held() {
    return Take.Held.of(row);
  }

  Take.Held heldAsCommitted() {
    return Take.Held.of(committed);
  }

  /** Returns a broker for which the row has a position but that is not in the given set. */
  static Optional<String> missingBroker(TaskRow row, Set<String> brokers) {
    return row.progress().positions().keySet().stream()
        .filter(input -> !input.equals(TaskRow.SOURCE))
        .map(input -> input.substring(input.indexOf('/') + 1))
        .filter(broker -> !brokers.contains(broker))
        .findFirst();
  }

  boolean isParked() {
    return current.stop != null;
  }

  List<InputQueue> inputsOf(String name) {
    return requireNonNull(inputs.get(name));
  }

  StorePartition storePartition(StateStore store) {
    for (int i = 0; i < stores.size(); i++) {
      if (stores.get(i).store == store) {
        return stores.get(i);
      }
    }
    StorePartition part = new StorePartition(store, this, beganEmpty);
    stores.add(part);
    return part;
  }

  /** Advances a watermark. A watermark never moves backward. */
  void advance(int watermark, long timeMs) {
    current.watermarks[watermark] = Math.max(current.watermarks[watermark], timeMs);
  }

  /** Advances the watermarks of a store and its inputs, so that the store's timers become due. */
  void advance(StepGraph.Timers timers, long[] watermarksMs) {
    storePartition(timers.step().store()).dueUntilMs = watermarksMs[timers.watermark()];
    advance(timers.watermark(), watermarksMs[timers.watermark()]);
    for (String input : timers.step().inputs()) {
      int index = compiledTopology.watermarks().indexOf(input);
      advance(index, watermarksMs[index]);
    }
  }

  /**
   * Returns the time up to which a store's windows count as closed for an event. A longer grace
   * period, or an event from a new input, must not reopen windows.
   *
   * @param atArrivalMs the store's watermark at the event's arrival
   */
  long closedMs(int watermark, long atArrivalMs) {
    // If the task's previous owner ran the first release, it may have fired some timers of the
    // millisecond after the stored watermark. For an event that arrived at a lower watermark, that
    // millisecond therefore counts as closed too.
    long initialMs = initialWatermarks[watermark];
    return Math.max(
        atArrivalMs < initialMs ? initialMs + 1 : atArrivalMs, current.watermarks[watermark]);
  }

  /** Whether the partition has timers that are due. */
  boolean hasDueTimers() {
    return !isParked() && stores.stream().anyMatch(StorePartition::hasDueTimers);
  }

  /** Returns the number of points of the watermark history in the last row. */
  long storedPoints() {
    return WatermarkHistory.storedSize(row.progress());
  }

  void beginBatch() {
    beforeBatch = current.copy();
  }

  void undoBatch() {
    current = beforeBatch;
    arrivals.forEach(it -> it.reset(row.progress()));
  }

  /**
   * Returns the task's row after the batch. Entries of steps that no longer exist are preserved.
   */
  TaskRow nextRow() {
    current.changed = false;
    row =
        new TaskRow(
            row.name(),
            row.epoch(),
            row.commit() + 1,
            new TaskRow.Progress(nextPositions(), nextWatermarks(), current.activeMs),
            new TaskRow.Counts(current.events, current.late, current.failed),
            row.size(),
            Optional.ofNullable(current.stop),
            current.skip);
    return row;
  }

  private Map<String, Long> nextPositions() {
    Map<String, Long> positions = new HashMap<>(row.progress().positions());
    for (List<InputQueue> queues : inputs.values()) {
      for (InputQueue inputQueue : queues) {
        if (inputQueue.position() > 0 || !positions.isEmpty()) {
          positions.put(inputQueue.source.key(), inputQueue.position());
        }
      }
    }
    arrivals.forEach(it -> it.save(positions));
    if (!name().isPartition()) {
      positions.compute(
          sentResultsName(),
          (name, before) -> current.sentResults == 0 ? null : current.sentResults);
      long preloadEnd = sourceQueue().bounds.preloadEnd;
      if (preloadEnd > 0 && current.events > 0) {
        positions.put(preloadEndName(), preloadEnd);
      }
    }
    return positions;
  }

  private Map<String, Long> nextWatermarks() {
    Map<String, Long> watermarks = new HashMap<>(row.progress().watermarks());
    for (int i = 0; i < current.watermarks.length; i++) {
      if (current.watermarks[i] != NO_TIME) {
        watermarks.put(compiledTopology.watermarks().get(i), current.watermarks[i]);
      }
    }
    if (current.history != null) {
      current.history.save(watermarks);
    }
    DroppedEvent dropped = current.dropped;
    if (dropped != null) {
      watermarks.put(TaskRow.LATE_EVENT, dropped.timeMs());
      watermarks.put(TaskRow.LATE_AT, dropped.atMs());
    }
    long pendingMs = name().isPartition() ? pendingResultsMs() : StateStore.NEVER;
    if (pendingMs == StateStore.NEVER) {
      watermarks.remove(TaskRow.PENDING);
    } else if (pendingMs != NO_TIME) {
      watermarks.put(TaskRow.PENDING, pendingMs);
    }
    return watermarks;
  }

  /**
   * Returns the earliest event time of the results that the timers may produce, or {@link #NO_TIME}
   * if it is unknown.
   */
  private long pendingResultsMs() {
    long lowestMs = StateStore.NEVER;
    for (CompiledTopology.TimerStep step : compiledTopology.timerSteps()) {
      if (step.delayMs() != CompiledTopology.TimerStep.NO_RESULTS) {
        lowestMs =
            Math.min(
                lowestMs,
                WatermarkTimeline.before(
                    storePartition(step.store()).timerCache.firstDueMs(), step.delayMs()));
      }
    }
    return lowestMs;
  }

  TaskRow committedRow() {
    return committed;
  }

  void committed(TaskRow stored) {
    committed = stored;
    inputs.values().forEach(queues -> queues.forEach(inputQueue -> inputQueue.committed(stored)));
    countLag();
  }

  void countLag() {
    long sum = 0;
    for (List<InputQueue> queues : inputs.values()) {
      for (InputQueue inputQueue : queues) {
        sum += inputQueue.lag();
      }
    }
    lag = sum;
  }

  /** Returns the last committed status. Safe to call from any thread. */
  StreamsInstance.TaskStatus status(String broker, Duration commitTime) {
    return new StreamsInstance.TaskStatus(broker, committed, lag, commitTime);
  }
}

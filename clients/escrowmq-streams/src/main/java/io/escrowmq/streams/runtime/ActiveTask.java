package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.stream.coordinator.Take;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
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

  /**
   * The queues that the task reads, by the name of their topic or repartition step. Each list has
   * one queue per broker, and the queue on the task's own broker comes first.
   */
  final Map<String, List<InputQueue>> inputs = new LinkedHashMap<>();

  /**
   * The cached state of each store. This is a list because a topology has few stores, so a linear
   * search is faster than a hash lookup.
   */
  final List<StorePartition> stores = new ArrayList<>();

  /**
   * The events that wait to be processed in arrival order, with one queue for each repartition
   * step. Empty unless the task is a partition and the topology depends on the order of events.
   */
  final List<ArrivalQueue> arrivals = new ArrayList<>();

  /** The incarnations of the other brokers, by name. Empty unless the task is a partition. */
  final Map<String, RemoteIncarnation> remotes = new HashMap<>();

  /** The watermarks at the time when this instance took the task. */
  private final long[] initialWatermarks;

  final TableReload reload;

  TaskState current;

  final CompiledTopology topology;
  private final boolean beganEmpty;
  private TaskState beforeBatch;

  /**
   * The task's metadata row (positions, watermarks, counts) in the newest commit, which the broker
   * may not have confirmed yet.
   */
  private TaskRow row;

  private volatile TaskRow committed;
  private volatile long lag;
  private final String home;

  /**
   * The task's mutable progress, except for the queue positions. It is copied at the start of each
   * batch, so that the batch can be rolled back.
   */
  static final class TaskState {
    long[] watermarks;
    long activeMs;
    long events;
    long late;
    long failed;
    long unmatched;
    TaskRow.@Nullable Stop stop;
    String skip = "";

    /**
     * How many results of the next input message have already been committed. Not 0 only while a
     * message with very many results is spread over several commits; see {@link
     * CommitBatch.ResultSlice}.
     */
    long sentResults;

    /**
     * The stamp of the watermark checkpoint that an operator has accepted although the partition
     * went back behind it, or 0.
     */
    long acceptedCheckpoint;

    /**
     * The recent watermarks of the task's input queue. Null unless the task reads a topic and a
     * later step, such as a window, depends on that topic's watermark.
     */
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
      copy.unmatched = unmatched;
      copy.stop = stop;
      copy.skip = skip;
      copy.sentResults = sentResults;
      copy.acceptedCheckpoint = acceptedCheckpoint;
      copy.history = history == null ? null : history.copy();
      return copy;
    }
  }

  /**
   * Creates the task from the metadata row that the broker has stored for it. {@code brokers} lists
   * the task's own broker first.
   */
  ActiveTask(TaskRow row, CompiledTopology topology, List<String> brokers) {
    this.row = row;
    this.home = brokers.get(0);
    this.committed = row;
    this.topology = topology;
    this.reload = new TableReload(row.progress(), home, topology.loadsOf(row.name().topic()));
    this.beganEmpty = row.size().rows() == 0;
    current =
        new TaskState(
            topology.watermarks().stream()
                .mapToLong(it -> row.progress().watermarks().getOrDefault(it, NO_TIME))
                .toArray());
    initialWatermarks = current.watermarks.clone();
    current.activeMs = row.progress().activeMs();
    current.events = row.counts().events();
    current.late = row.counts().late();
    current.failed = row.counts().failed();
    current.stop = row.stop().orElse(null);
    current.skip = row.skip();
    current.unmatched = row.unmatched();
    current.acceptedCheckpoint = row.progress().position(acceptedCheckpointName());
    current.sentResults = reload.rewinds() ? 0 : row.progress().position(sentResultsName());
    if (!row.name().isPartition() && topology.awaitsTopic(row.name().topic())) {
      current.history = WatermarkHistory.of(row.progress());
    }
    beforeBatch = current;
    if (row.name().isPartition()) {
      topology.repartitions().forEach(step -> read(step.name(), brokers));
    } else {
      read(row.name().topic(), brokers.subList(0, 1));
      sourceQueue().bounds.preloadEnd = storedPreloadEnd();
    }
    if (row.name().isPartition() && topology.ordered()) {
      inputs.forEach(
          (step, queues) -> arrivals.add(new ArrivalQueue(step, queues, row.progress())));
    }
    if (row.name().isPartition()) {
      brokers.subList(1, brokers.size()).forEach(this::addRemote);
    }
  }

  private void addRemote(String broker) {
    List<InputQueue> queues =
        inputs.values().stream()
            .flatMap(List::stream)
            .filter(it -> it.source.broker().equals(broker))
            .toList();
    remotes.put(broker, new RemoteIncarnation(broker, queues, row));
  }

  private String acceptedCheckpointName() {
    return TaskRow.input("(accepted)", home);
  }

  private String sentResultsName() {
    return TaskRow.input("(sent)", home);
  }

  private String preloadEndName() {
    return TaskRow.input("(preload)", home);
  }

  /**
   * Returns the stored end offset of the messages that are preloaded into a table, which means that
   * they are processed before all stream events. Returns {@link InputQueue#UNKNOWN} until the task
   * has processed its first message. From then on the offset is fixed, because moving it would
   * change the order of messages that were already processed.
   */
  private long storedPreloadEnd() {
    long stored = row.progress().position(preloadEndName());
    if (!topology.isPreloaded(name().topic())) {
      return stored;
    }
    // A removed table may have left rows in its repartition queues. If the table is added again and
    // newer rows were preloaded, those older rows would overwrite them.
    long end = row.progress().positions().containsKey(preloadEndName()) ? stored : reload.end();
    return row.counts().events() == 0 ? InputQueue.UNKNOWN : end;
  }

  private InputQueue sourceQueue() {
    return inputsOf(name().topic()).get(0);
  }

  private void read(String name, List<String> brokers) {
    inputs.put(
        name,
        brokers.stream()
            .map(broker -> new InputQueue.Source(this, broker, name))
            .map(source ->
                new InputQueue(
                    source, reload.rewinds() ? 0 : row.progress().position(source.key())))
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

  /**
   * Returns a broker from which the task has read events, according to its row, but that is missing
   * from the given set of known brokers.
   */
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

  /**
   * Advances the watermarks of a store and of its input steps to the values in {@code
   * watermarksMs}. The store's timers up to its new watermark become due.
   */
  void advance(StepGraph.Timers timers, long[] watermarksMs) {
    storePartition(timers.step().store()).dueUntilMs = watermarksMs[timers.watermark()];
    advance(timers.watermark(), watermarksMs[timers.watermark()]);
    for (String input : timers.step().inputs()) {
      int index = topology.watermarks().indexOf(input);
      advance(index, watermarksMs[index]);
    }
  }

  /**
   * Returns the event time up to which an event must treat a store's windows as closed. The result
   * is never below the task's current watermark, so that neither a longer grace period nor a newly
   * added input can reopen a closed window.
   *
   * @param atArrivalMs the store's watermark at the event's arrival
   */
  long closedMs(int watermark, long atArrivalMs) {
    // A previous owner of the task that ran this library's first release may have fired some timers
    // of the millisecond after the stored watermark. For an event that arrived below that
    // watermark, that millisecond therefore counts as closed too.
    long initialMs = initialWatermarks[watermark];
    return Math.max(
        atArrivalMs < initialMs ? initialMs + 1 : atArrivalMs, current.watermarks[watermark]);
  }

  /** Whether the partition has timers that are due. */
  boolean hasDueTimers() {
    return !isParked() && stores.stream().anyMatch(StorePartition::hasDueTimers);
  }

  /** Returns the number of {@link WatermarkHistory} entries in the task's newest row. */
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
   * Builds the task's metadata row for the next commit. Positions and watermarks of steps that the
   * topology no longer has are copied unchanged.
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
    remotes.values().forEach(it -> it.save(positions, row.commit() + 1));
    if (current.acceptedCheckpoint != 0) {
      positions.put(acceptedCheckpointName(), current.acceptedCheckpoint);
    }
    if (!name().isPartition()) {
      positions.compute(
          sentResultsName(),
          (name, before) -> current.sentResults == 0 ? null : current.sentResults);
      reload.save(positions);
      long preloadEnd = sourceQueue().bounds.preloadEnd;
      if (topology.isPreloaded(name().topic()) && current.events > 0) {
        positions.put(preloadEndName(), preloadEnd);
      }
    }
    return positions;
  }

  private Map<String, Long> nextWatermarks() {
    Map<String, Long> watermarks = new HashMap<>(row.progress().watermarks());
    for (int i = 0; i < current.watermarks.length; i++) {
      if (current.watermarks[i] != NO_TIME) {
        watermarks.put(topology.watermarks().get(i), current.watermarks[i]);
      }
    }
    if (current.history != null) {
      current.history.save(watermarks);
    }
    if (current.unmatched > 0) {
      watermarks.put(TaskRow.UNMATCHED, current.unmatched);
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
   * Returns the earliest event time that a result of the partition's pending timers may have:
   * {@code StateStore.NEVER} if there are no such timers, or {@link #NO_TIME} if the time is
   * unknown.
   */
  private long pendingResultsMs() {
    long lowestMs = StateStore.NEVER;
    for (CompiledTopology.TimerStep step : topology.timerSteps()) {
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

package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.Commit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Builds a task runner's commit batches from the events that its tasks have buffered. Not
 * thread-safe.
 */
final class CommitBatchBuilder {
  /**
   * While events arrive, the interval at which partitions commit watermarks that other task runners
   * wait for.
   */
  private static final long WATERMARK_INTERVAL_MS = 1_000;

  /**
   * The interval at which those watermarks are committed while only the clock advances them. It is
   * longer because each update is a write.
   */
  private static final long IDLE_WATERMARK_INTERVAL_MS = 10_000;

  private final TaskRunner.RunnerContext runnerContext;
  private final RepartitionRouter repartitionRouter;
  private final PoisonPillHandler poisonPillHandler;
  private final StateCache stateCache;
  private final BatchSizer batchSizer = new BatchSizer();
  private AssignedTasks assigned =
      new AssignedTasks(List.of(), List.of(), List.of(), List.of(), false);
  private long number;
  private long watermarksPublishedMs;
  private long workedMs = Long.MIN_VALUE / 2;
  private boolean sourcesPaused;

  /**
   * The tasks of the task runner.
   *
   * @param sources the inputs of the tasks that read topics
   * @param queues the inputs of the partitions
   * @param publishesWatermarks whether partitions wait for the watermarks of other partitions
   */
  private record AssignedTasks(
      List<ActiveTask> tasks,
      List<ActiveTask> partitions,
      List<InputQueue> sources,
      List<InputQueue> queues,
      boolean publishesWatermarks) {}

  CommitBatchBuilder(TaskRunner.RunnerContext runnerContext) {
    this.runnerContext = runnerContext;
    this.repartitionRouter =
        new RepartitionRouter(
            runnerContext.compiledTopology(), runnerContext.layout().partitions());
    this.poisonPillHandler =
        new PoisonPillHandler(
            runnerContext.settings(), runnerContext.compiledTopology().application());
    this.stateCache =
        new StateCache(
            runnerContext::stored,
            () -> runnerContext.settings().memoryBytes() / runnerContext.brokers().size());
  }

  void assign(Collection<ActiveTask> tasks) {
    List<ActiveTask> partitions = tasks.stream().filter(it -> it.name().isPartition()).toList();
    List<ActiveTask> sources = tasks.stream().filter(it -> !it.name().isPartition()).toList();

    assigned =
        new AssignedTasks(
            List.copyOf(tasks),
            partitions,
            inputsOf(sources),
            inputsOf(partitions),
            runnerContext.compiledTopology().hasChainedWatermarks());
    repartitionRouter.assign(tasks);
    batchSizer.slowStart();
    stateCache.clearRequests();
  }

  private static List<InputQueue> inputsOf(List<ActiveTask> tasks) {
    return tasks.stream().flatMap(it -> it.inputs.values().stream()).flatMap(List::stream).toList();
  }

  /** Returns the number of the last batch. */
  long number() {
    return number;
  }

  /** Whether the last batch paused the sources. */
  boolean areSourcesPaused() {
    return sourcesPaused;
  }

  /** Whether enough events are buffered that waiting would not make the next batch larger. */
  boolean isFull() {
    int events = 0;
    for (InputQueue inputQueue : assigned.sources()) {
      events += inputQueue.source.activeTask().isParked() ? 0 : inputQueue.available();
    }
    for (InputQueue inputQueue : assigned.queues()) {
      events += inputQueue.source.activeTask().isParked() ? 0 : inputQueue.available();
    }
    return events >= BatchSizer.MAX_EVENTS;
  }

  /** Returns the stores whose next timers must be loaded. */
  List<StorePartition> storesNeedingTimers() {
    List<StorePartition> parts = new ArrayList<>(0);
    for (CompiledTopology.Step step : runnerContext.compiledTopology().steps()) {
      if (step instanceof CompiledTopology.TimerStep timerStep) {
        assigned.partitions().stream()
            .map(it -> it.storePartition(timerStep.store()))
            .filter(it -> it.timerCache.needsPage())
            .forEach(parts::add);
      }
    }
    return parts;
  }

  StateCache stateCache() {
    return stateCache;
  }

  /**
   * Builds the next commit, or returns empty if there is no work. The in-memory state already
   * reflects the commit.
   *
   * @param newest the latest watermarks from the task runner's own broker
   * @param refill adds newly fetched events to the inputs, and returns the latest watermarks from
   *     that broker
   */
  Optional<Commit> next(
      UpstreamWatermarks newest, Supplier<UpstreamWatermarks> refill, long committedBatch) {
    UpstreamWatermarks home = newest;
    while (true) {
      stateCache.shrink(assigned.partitions(), committedBatch);
      CommitBatch commitBatch =
          new CommitBatch(
              ++number, batchSizer.isSingle(), home.nowMs(), runnerContext, repartitionRouter);
      assigned.tasks().forEach(ActiveTask::beginBatch);
      try {
        return run(commitBatch, home, refill);
      } catch (CommitBatch.RerunException rerunException) {
        undo(commitBatch);
        home = refill.get();
        if (rerunException.step.isEmpty()) {
          batchSizer.overflowed();
        } else {
          repartitionRouter.forceThroughQueue(rerunException.step);
        }
      }
    }
  }

  private void undo(CommitBatch commitBatch) {
    commitBatch.state.undoBatch();
    stateCache.clearRequests();
    assigned.tasks().forEach(ActiveTask::undoBatch);
    Stream.concat(assigned.sources().stream(), assigned.queues().stream())
        .forEach(InputQueue::undoBatch);
  }

  private Optional<Commit> run(
      CommitBatch commitBatch, UpstreamWatermarks first, Supplier<UpstreamWatermarks> refill) {
    UpstreamWatermarks home = first;
    long beganMs = runnerContext.steadyMs().getAsLong();
    sourcesPaused = repartitionRouter.plan(!commitBatch.single);
    long nowMs = beganMs;
    int taken = 0;
    boolean more = true;
    while (more) {
      double fill = commitBatch.fill();
      long roundMs = runnerContext.steadyMs().getAsLong();
      int events = round(commitBatch, home);
      taken += events;
      nowMs = runnerContext.steadyMs().getAsLong();
      more =
          !commitBatch.single
              && events >= batchSizer.events() / 2
              && batchSizer.hasRoom(commitBatch.fill(), nowMs - beganMs);
      batchSizer.onRoundEnded(events, commitBatch.fill() - fill, nowMs - roundMs);
      if (more) {
        home = refill.get();
        commitBatch.nowMs = home.nowMs();
      }
    }
    finish(commitBatch, assigned.sources());
    finish(commitBatch, assigned.queues());
    publishWatermarks(taken > 0, nowMs);
    Optional<Commit> commit = commitBatch.seal(assigned.tasks());
    commit.ifPresent(unused -> batchSizer.committed());
    return commit;
  }

  /** Runs some events through all steps. Returns the number of events and timers taken. */
  private int round(CommitBatch commitBatch, UpstreamWatermarks home) {
    // Due timers take priority because they delete state, which would grow without bound if they
    // fell behind the events.
    int taken =
        allot(!commitBatch.single && repartitionRouter.hasDueTimers() ? 0 : batchSizer.events());
    SourceEventProcessor sources =
        new SourceEventProcessor(runnerContext, commitBatch, repartitionRouter, poisonPillHandler);
    assigned.sources().forEach(sources::run);
    PartitionEventProcessor partitions =
        new PartitionEventProcessor(
            runnerContext,
            commitBatch,
            repartitionRouter,
            poisonPillHandler,
            stateCache,
            assigned.partitions());
    int timers = 0;
    for (CompiledTopology.Step step :
        assigned.partitions().isEmpty()
            ? List.<CompiledTopology.Step>of()
            : runnerContext.compiledTopology().steps()) {
      if (step instanceof CompiledTopology.Repartition repartition) {
        partitions.run(
            repartition,
            new WatermarkCalculator(
                assigned.tasks(), runnerContext.compiledTopology(), repartitionRouter, home));
      } else if (step instanceof CompiledTopology.TimerStep timerStep) {
        timers +=
            partitions.run(
                timerStep,
                Math.max((batchSizer.events() + 1) / 2, batchSizer.events() - taken) - timers);
      }
    }
    return taken + timers;
  }

  /**
   * Allots events to the inputs and returns the number allotted. Repartitioned events go first, so
   * that their queues do not grow.
   */
  private int allot(int events) {
    assigned.sources().forEach(it -> it.allowed = 0);
    assigned.queues().forEach(it -> it.allowed = 0);
    int forSources = events / 4;
    int left = forSources + BatchSizer.allot(assigned.queues(), events - forSources, number);
    List<InputQueue> sources =
        sourcesPaused
            ? assigned.sources().stream().filter(this::isOfTable).toList()
            : assigned.sources();
    return events - BatchSizer.allot(sources, left, number);
  }

  private boolean isOfTable(InputQueue inputQueue) {
    CompiledTopology.Source source =
        runnerContext.compiledTopology().sources().get(inputQueue.source.name());
    return source != null && source.isTable();
  }

  private void finish(CommitBatch commitBatch, List<InputQueue> inputQueues) {
    for (InputQueue inputQueue : inputQueues) {

      inputQueue.dropTaken();
      if (inputQueue.bounds.gap
          && inputQueue.peek(0) == null
          && !inputQueue.source.activeTask().isParked()
          && commitBatch.fill() < 0.9) {
        handleGap(inputQueue);
        commitBatch.changed(inputQueue.source.activeTask());
      }
    }
  }

  /**
   * Handles a gap in the offsets. Offsets are contiguous, so messages are missing and results would
   * be wrong without them.
   */
  private void handleGap(InputQueue inputQueue) {
    ActiveTask task = inputQueue.source.activeTask();
    String origin = "offset " + inputQueue.position() + " of " + inputQueue.source;
    if (task.current.skip.equals(origin)) {
      task.current.skip = "";
      inputQueue.skipGap();
      return;
    }
    String why =
        ("the queue begins at offset %s and ends before %s: messages were deleted before"
                + " they were read, or the store was replaced by an older copy")
            .formatted(inputQueue.bounds.first, inputQueue.bounds.end);
    poisonPillHandler.park(
        task,
        origin,
        new CommitBatch.Failure(inputQueue.source.name(), new NoSuchElementException(why)));
  }

  private void publishWatermarks(boolean worked, long nowMs) {
    workedMs = worked ? nowMs : workedMs;
    if (assigned.publishesWatermarks()
        && nowMs - watermarksPublishedMs
            >= (nowMs - workedMs < IDLE_WATERMARK_INTERVAL_MS
                ? WATERMARK_INTERVAL_MS
                : IDLE_WATERMARK_INTERVAL_MS)
        && isWaitedFor()) {
      watermarksPublishedMs = nowMs;
      assigned.partitions().stream()
          .filter(ActiveTask::hasAdvanced)
          .forEach(task -> task.current.changed = true);
    }
  }

  /**
   * Returns whether other tasks may wait for this runner's committed watermarks, which is the case
   * unless all repartitioned events are passed in memory.
   */
  private boolean isWaitedFor() {
    return runnerContext.compiledTopology().repartitions().stream()
        .anyMatch(step ->
            IntStream.range(0, runnerContext.layout().partitions())
                .anyMatch(it -> !repartitionRouter.isDirect(step.name(), it)));
  }
}

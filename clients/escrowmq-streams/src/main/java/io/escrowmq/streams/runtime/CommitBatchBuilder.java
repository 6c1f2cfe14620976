package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.TaskRow;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds a task runner's commit batches from the events that its tasks have buffered. Not
 * thread-safe.
 */
final class CommitBatchBuilder {

  private final TaskRunner.RunnerContext runnerContext;
  private final RepartitionRouter repartitionRouter;
  private final PoisonPillHandler poisonPillHandler;
  private final RewindHandler rewindHandler;
  private final StateCache stateCache;
  private final BatchSizer batchSizer = new BatchSizer();
  private final SourceMerger sourceMerger;

  /** Null if the topology does not depend on the order of events. */
  private final @Nullable PartitionMerger partitionMerger;

  private final WatermarkTracker watermarks;
  private final ProgressPublisher progressPublisher = new ProgressPublisher();
  private AssignedTasks assigned = AssignedTasks.NONE;
  private long number;
  private boolean sourcesPaused;

  CommitBatchBuilder(TaskRunner.RunnerContext runnerContext) {
    this.runnerContext = runnerContext;
    CompiledTopology topology = runnerContext.topology();
    this.sourceMerger = new SourceMerger(runnerContext);
    this.watermarks = new WatermarkTracker(topology, runnerContext.settings().time());
    this.partitionMerger =
        topology.ordered() ? new PartitionMerger(topology, watermarks.timeline) : null;
    this.repartitionRouter = new RepartitionRouter(topology, runnerContext.layout().partitions());
    this.poisonPillHandler =
        new PoisonPillHandler(runnerContext.settings(), topology.application());
    this.rewindHandler = new RewindHandler(runnerContext);
    this.stateCache = new StateCache(runnerContext::stored, runnerContext.resources());
  }

  void assign(Collection<ActiveTask> tasks) {
    assigned = AssignedTasks.of(tasks, runnerContext.topology());
    sourceMerger.assign(assigned.sources());
    progressPublisher.clear();
    watermarks.clear();
    onResponses(List.of());
    repartitionRouter.assign(tasks);
    batchSizer.slowStart();
    stateCache.clearRequests();
  }

  /**
   * Returns the progress of this runner's tasks as of the last committed batch. The next fetch
   * request reports it to the runner's own broker, which passes it on to other task runners.
   */
  List<ReadEvents.Report> reports(long committedBatch) {
    return progressPublisher.reports(committedBatch);
  }

  /**
   * Records the newest fetch response of each broker. The list is empty until every broker has
   * responded.
   */
  void onResponses(List<BrokerProgress> responses) {
    watermarks.onResponses(responses);
    sourceMerger
        .throttle()
        .processedBefore(
            responses.stream()
                .mapToLong(it -> it.lowestFrontier(TaskRow.SOURCE))
                .min()
                .orElse(ArrivalPosition.NONE));
  }

  /** Returns the number of the last batch. */
  long number() {
    return number;
  }

  /**
   * Whether the last batch stopped reading input topics so that the repartition queues could drain.
   */
  boolean areSourcesPaused() {
    return sourcesPaused;
  }

  /** Whether enough events are buffered that waiting would not make the next batch larger. */
  boolean isFull() {
    int events = countAvailable(assigned.sources()) + countAvailable(assigned.queues());
    return events >= BatchSizer.MAX_EVENTS && !sourceMerger.isStarved();
  }

  private static int countAvailable(List<InputQueue> queues) {
    int events = 0;
    for (InputQueue queue : queues) {
      events += queue.source.activeTask().isParked() ? 0 : queue.available();
    }
    return events;
  }

  /** Returns the stores whose next timers must be loaded. */
  List<StorePartition> storesNeedingTimers() {
    List<StorePartition> parts = new ArrayList<>(0);
    for (CompiledTopology.Step step : runnerContext.topology().steps()) {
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
   * @param newest the tasks' progress in the newest fetch response of the task runner's own broker
   * @param refill adds newly fetched events to the inputs, and returns the newest progress from
   *     that broker
   */
  Optional<Commit> next(
      BrokerProgress newest, Supplier<BrokerProgress> refill, long committedBatch) {
    BrokerProgress home = newest;
    while (true) {
      stateCache.shrink(assigned, committedBatch);
      CommitBatch commitBatch =
          new CommitBatch(
              ++number,
              batchSizer.isSingle(),
              home.trustedNowMs(),
              runnerContext,
              repartitionRouter);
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
    watermarks.clear();
    sourceMerger.throttle().undo(commitBatch.number);
    stateCache.clearRequests();
    assigned.tasks().forEach(ActiveTask::undoBatch);
    Stream.concat(assigned.sources().stream(), assigned.queues().stream())
        .forEach(InputQueue::undoBatch);
  }

  private Optional<Commit> run(
      CommitBatch commitBatch, BrokerProgress first, Supplier<BrokerProgress> refill) {
    BrokerProgress home = first;
    long beganMs = runnerContext.steadyMs().getAsLong();
    sourcesPaused = repartitionRouter.plan(!commitBatch.single && keepsOrderInMemory(home));
    boolean more = true;
    while (more) {
      double fill = commitBatch.fill();
      long roundMs = runnerContext.steadyMs().getAsLong();
      int events = round(commitBatch, home);
      long nowMs = runnerContext.steadyMs().getAsLong();
      more =
          !commitBatch.single
              && events >= batchSizer.events() / 2
              && batchSizer.hasRoom(commitBatch.fill(), nowMs - beganMs);
      batchSizer.onRoundEnded(events, commitBatch.fill() - fill, nowMs - roundMs);
      if (more) {
        home = refill.get();
        commitBatch.nowMs = home.trustedNowMs();
      }
    }
    long unusedLimit = trimHistories(commitBatch);
    finish(commitBatch, assigned.sources());
    finish(commitBatch, assigned.queues());
    Optional<Commit> commit = commitBatch.seal(assigned);
    commit.ifPresent(unused -> batchSizer.committed());
    PartitionMerger merger = partitionMerger;
    if (merger != null) {
      boolean withFired = watermarks.dependsOnTiming();
      progressPublisher.recordFrontiers(
          number,
          assigned,
          repartitionRouter.isAllDirect() ? null : it -> merger.frontiersOf(it, withFired));
    }
    return commit;
  }

  /**
   * Whether events can be repartitioned in memory without violating their order. If the topology
   * depends on the order of events, this requires that this task runner owns all tasks; otherwise
   * an earlier event could still come from another runner.
   */
  private boolean keepsOrderInMemory(BrokerProgress home) {
    return partitionMerger == null
        || (runnerContext.brokers().size() == 1
            && home.ownsAll()
            && partitionMerger.hasAllTables(home));
  }

  /**
   * Runs one round of the batch: up to {@code BatchSizer.events()} events pass through all steps.
   * Returns the number of events and timers taken.
   */
  private int round(CommitBatch commitBatch, BrokerProgress home) {
    // Due timers take priority because they delete state, which would grow without bound if they
    // fell behind the events.
    boolean timersFirst =
        !commitBatch.single && assigned.partitions().stream().anyMatch(ActiveTask::hasDueTimers);
    int events = timersFirst ? 0 : batchSizer.events();
    if (!repartitionRouter.isAllDirect()) {
      watermarks
          .extendFromResponses()
          .ifPresent(it -> rewindHandler.onCheckpoint(it, assigned.partitions(), commitBatch));
    }
    PartitionEventProcessor partitions =
        new PartitionEventProcessor(
            runnerContext,
            commitBatch,
            watermarks.timeline,
            poisonPillHandler,
            stateCache,
            assigned.partitions());
    // Repartitioned events go first, so that their queues do not grow.
    int taken = takeQueued(partitions, events - events / 4);
    SourceEventProcessor sources =
        new SourceEventProcessor(runnerContext, commitBatch, repartitionRouter, poisonPillHandler);
    taken +=
        sourceMerger.run(sources, home, events - taken, sourcesPaused, trimHistories(commitBatch));
    int maxTimers = Math.max((batchSizer.events() + 1) / 2, batchSizer.events() - taken);
    if (partitionMerger == null) {
      runnerContext.topology().repartitions().forEach(partitions::run);
      return taken;
    }
    if (!repartitionRouter.isAllDirect()) {
      return taken + partitionMerger.runQueuedTimers(partitions, maxTimers);
    }
    watermarks.extendFromOwn(assigned.sources(), home);
    return taken + partitionMerger.runInMemory(partitions, maxTimers);
  }

  /**
   * Removes obsolete entries from the watermark histories of the input queues. Returns the highest
   * stamp (arrival time) up to which input messages may be processed, which is unlimited unless the
   * histories are full.
   */
  private long trimHistories(CommitBatch commitBatch) {
    long processedBefore =
        partitionMerger != null && repartitionRouter.isAllDirect()
            ? partitionMerger.nextTimer(assigned.partitions())
            : sourceMerger.throttle().processedBefore();
    // Even if the histories are full, input messages up to processedBefore may be processed. The
    // partitions need those messages to advance, and only their progress makes room in the
    // histories.
    return watermarks.trim(assigned.sources(), processedBefore, commitBatch)
        ? processedBefore
        : ArrivalPosition.UNLIMITED;
  }

  /**
   * Takes up to {@code maxEvents} events from the repartition queues, and returns their number. If
   * the topology depends on the order of events, they are processed at once; otherwise they are
   * only reserved, and processed later in the round.
   */
  private int takeQueued(PartitionEventProcessor partitions, int maxEvents) {
    if (partitionMerger != null) {
      return repartitionRouter.isAllDirect() ? 0 : partitionMerger.runQueued(partitions, maxEvents);
    }
    assigned.queues().forEach(it -> it.allowed = 0);
    return maxEvents - BatchSizer.allot(assigned.queues(), maxEvents, number);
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
   * Handles a position outside the queue's bounds. Parks the task, because results would be wrong
   * without the missing messages, unless an operator has asked to skip the gap.
   */
  private void handleGap(InputQueue inputQueue) {
    ActiveTask task = inputQueue.source.activeTask();
    if (inputQueue.isLost()) {
      rewindHandler.onLostEvents(inputQueue, inputQueue.remote().orElseThrow());
      return;
    }
    if (inputQueue.position() < inputQueue.bounds.first
        && inputQueue.bounds.first <= task.reload.end()) {
      // A table is read again from its oldest retained message.
      inputQueue.skipGap();
      return;
    }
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
}

package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.Commit;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/** Fires the due timers of the partitions, as part of one batch. Not thread-safe. */
record TimerProcessor(
    TaskRunner.RunnerContext runnerContext,
    CommitBatch commitBatch,
    WatermarkTimeline timeline,
    PoisonPillHandler poisonPillHandler,
    StateCache stateCache,
    List<ActiveTask> partitions) {

  /** Marks a key for loading in every store that the group's timer steps access. */
  void request(ActiveTask task, List<StepGraph.Timers> group, StateKey key) {
    for (int i = 0; i < group.size(); i++) {
      CompiledTopology.TimerStep step = group.get(i).step();
      stateCache.request(task.storePartition(step.store()), key);
      step.otherStores().forEach(it -> stateCache.request(task.storePartition(it), key));
    }
  }

  /**
   * Fires the key's timers that precede an event in the arrival order. Called before the given step
   * processes that event, which has the given stamp.
   */
  void fireBeforeEvent(
      ActiveTask task, List<StepGraph.Timers> group, StateKey key, long stamp, int step) {
    fireKey(
        task, group, key, it -> step < it.stepsBefore() ? stamp : stamp + 1, ArrivalPosition.NONE);
  }

  /**
   * Fires the timers that an event has just set and that are already due, because the watermark had
   * reached their time before the event arrived.
   */
  void fireOverdue(ActiveTask task, List<StepGraph.Timers> group, StateKey key, long stamp) {
    fireKey(task, group, key, it -> stamp, stamp);
  }

  /**
   * Fires timers of a key in the order of their stamps, while the batch has room.
   *
   * @param dueAt returns, for each store, the stamp (arrival time) whose watermark decides whether
   *     a timer is due
   * @param minStamp the lowest stamp for the results
   */
  private void fireKey(
      ActiveTask task,
      List<StepGraph.Timers> group,
      StateKey key,
      ToLongFunction<StepGraph.Timers> dueAt,
      long minStamp) {
    while (!group.isEmpty() && !task.isParked() && commitBatch.hasRoom()) {
      StepGraph.Timers first = null;
      long firstStamp = ArrivalPosition.UNLIMITED;
      for (StepGraph.Timers timers : group) {
        long dueMs = dueMs(task, timers, key);
        long stamp =
            dueMs <= timeline.at(dueAt.applyAsLong(timers))[timers.watermark()]
                ? timeline.stampOfTimer(timers.watermark(), dueMs)
                : ArrivalPosition.UNLIMITED;
        if (stamp < firstStamp) {
          first = timers;
          firstStamp = stamp;
        }
      }
      if (first == null) {
        return;
      }
      TimerCache.Timer timer = new TimerCache.Timer(dueMs(task, first, key), key);
      fire(task, first, timer, Math.max(firstStamp, minStamp));
    }
  }

  private static long dueMs(ActiveTask task, StepGraph.Timers timers, StateKey key) {
    return task.storePartition(timers.step().store()).state(key).dueMs;
  }

  /**
   * Fires at most {@code maxTimers} due timers of a store, and returns the number fired.
   *
   * @param group the timer step {@code timers}, and all timer steps that share state with it
   */
  int run(StepGraph.Timers timers, List<StepGraph.Timers> group, int maxTimers) {
    loadDueKeys(timers, group, maxTimers);
    int taken = 0;
    for (ActiveTask task : partitions) {
      while (taken < maxTimers && fireNext(task, timers, group)) {
        taken++;
      }
    }
    return taken;
  }

  private void loadDueKeys(StepGraph.Timers timers, List<StepGraph.Timers> group, int maxTimers) {
    int requested = 0;
    for (ActiveTask task : partitions) {
      if (task.isParked() || isCached(task, group)) {
        continue;
      }
      StorePartition part = task.storePartition(timers.step().store());
      for (TimerCache.Timer timer : part.timerCache.earliest()) {
        if (timer.dueMs() > part.dueUntilMs || requested++ >= maxTimers) {
          break;
        }
        request(task, group, timer.key());
      }
    }
    stateCache.load(!commitBatch.single);
  }

  /** Whether the timers access a single store whose keys are all in memory. */
  private static boolean isCached(ActiveTask task, List<StepGraph.Timers> group) {
    return group.size() == 1
        && group.get(0).step().otherStores().isEmpty()
        && task.storePartition(group.get(0).step().store()).isComplete();
  }

  private boolean fireNext(ActiveTask task, StepGraph.Timers timers, List<StepGraph.Timers> group) {
    StorePartition part = task.storePartition(timers.step().store());
    if (task.isParked() || part.timerCache.earliest().isEmpty() || !commitBatch.hasRoom()) {
      return false;
    }
    TimerCache.Timer timer = part.timerCache.earliest().first();
    if (timer.dueMs() > part.dueUntilMs || needsLoad(task, group, timer.key())) {
      return false;
    }
    long stamp = timeline.stampOfTimer(timers.watermark(), timer.dueMs());
    if (group.size() == 1) {
      fire(task, timers, timer, stamp);
    } else {
      fireKey(
          task,
          group,
          timer.key(),
          it -> it.index() <= timers.index() ? stamp + 1 : stamp,
          ArrivalPosition.NONE);
    }
    return true;
  }

  private static boolean needsLoad(ActiveTask task, List<StepGraph.Timers> group, StateKey key) {
    boolean missing = false;
    for (int i = 0; i < group.size(); i++) {
      CompiledTopology.TimerStep step = group.get(i).step();
      missing |= task.storePartition(step.store()).needsLoad(key);
      for (StateStore other : step.otherStores()) {
        missing |= task.storePartition(other).needsLoad(key);
      }
    }
    return missing;
  }

  private void fire(ActiveTask task, StepGraph.Timers timers, TimerCache.Timer timer, long stamp) {
    CompiledTopology.TimerStep step = timers.step();
    ArrivalPosition arrival =
        new ArrivalPosition(stamp, ArrivalPosition.ofTimers(timers.index(), timer.key()));
    task.advance(timers.watermark(), timer.dueMs());
    RepartitionedEvent.Origin origin =
        new RepartitionedEvent.Origin(task.name(), runnerContext.home(), timer.dueMs());
    Supplier<ProcessingContext> fresh =
        () ->
            new ProcessingContext(commitBatch, task, origin, timer.dueMs(), arrival, step.name())
                .withKey(timer.key(), timeline);
    CommitBatch.Failure failure =
        commitBatch.attempt(
            fresh, context -> step.sink().accept(context.state(step.store()), context));
    if (failure != null
        && poisonPillHandler.skipOrDeadLetter(
            commitBatch,
            task,
            origin.toString(),
            failure,
            cause -> deadLetter(task, step, timer, cause),
            0)) {
      failure =
          commitBatch.attempt(
              fresh, context -> step.drop().accept(context.state(step.store()), context));
    }
    if (failure != null) {
      poisonPillHandler.park(task, origin.toString(), failure);
    }
    poisonPillHandler.countFailedResults(commitBatch, task, origin);
    commitBatch.changed(task);
  }

  private Optional<Commit.Letter> deadLetter(
      ActiveTask task, CompiledTopology.TimerStep step, TimerCache.Timer timer, String cause) {
    return step.bufferedEvent()
        .apply(task.storePartition(step.store()).state(timer.key()))
        .filter(event -> event.bytes().length <= runnerContext.maxBodyBytes())
        .map(event ->
            new Commit.Letter(
                task.name(),
                timer.dueMs(),
                RepartitionedEvent.route(step.inputs().get(0), event.timeMs(), timer.key()),
                event.bytes(),
                cause));
  }
}

package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.ReadEvents;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Runs repartitioned events through the stateful steps, as part of one batch. State that is not
 * cached is loaded from the broker first, for many keys at once. Not thread-safe.
 */
record PartitionEventProcessor(
    TaskRunner.RunnerContext runnerContext,
    CommitBatch commitBatch,
    WatermarkTimeline timeline,
    PoisonPillHandler poisonPillHandler,
    StateCache stateCache,
    List<ActiveTask> partitions) {

  /** The number of events whose state is prefetched into the CPU cache together. */
  static final int PREFETCH_EVENTS = 128;

  private record PartitionEvent(
      ActiveTask task, @Nullable InputQueue inputQueue, RepartitionedEvent event) {}

  TimerProcessor timers() {
    return new TimerProcessor(
        runnerContext, commitBatch, timeline, poisonPillHandler, stateCache, partitions);
  }

  void request(ActiveTask task, List<StateStore> stores, StateKey key) {
    stores.forEach(store -> stateCache.request(task.storePartition(store), key));
  }

  void load() {
    stateCache.load(!commitBatch.single);
  }

  /**
   * Processes the waiting events of one step without sorting them by arrival. Only for a topology
   * whose results do not depend on the order of events.
   */
  void run(CompiledTopology.Repartition step) {
    List<PartitionEvent> events = new ArrayList<>();
    for (ActiveTask task : partitions) {
      for (InputQueue inputQueue : task.inputsOf(step.name())) {
        addQueued(inputQueue, events);
      }
    }
    for (RepartitionedEvent event : commitBatch.drainInMemory(step.name())) {
      ActiveTask task = commitBatch.repartitionRouter.owner(event.key());
      if (task.isParked()) {
        throw new CommitBatch.RerunException(step.name());
      }
      events.add(new PartitionEvent(task, null, event));
    }
    step.stores().forEach(store -> requestAll(store, events));
    load();
    for (int from = 0; from < events.size(); from += PREFETCH_EVENTS) {
      List<PartitionEvent> next =
          events.subList(from, Math.min(events.size(), from + PREFETCH_EVENTS));
      step.stores().forEach(store -> prefetch(store, next));
      for (PartitionEvent it : next) {
        InputQueue inputQueue = it.inputQueue();
        if (process(step, it.task(), it.event(), it.event().arrival(), inputQueue == null)
            && inputQueue != null) {
          inputQueue.taken++;
        }
      }
    }
  }

  /**
   * Prefetches the events' state into the CPU cache. Without prefetching, each event would wait for
   * about ten cache misses in turn; in these short loops the CPU overlaps the misses of different
   * events. In {@code ./mq bench streams} this saves a third of the time that partitions take.
   */
  private static void prefetch(StateStore store, List<PartitionEvent> events) {
    @Nullable KeyState[] states = new KeyState[events.size()];
    for (int i = 0; i < states.length; i++) {
      states[i] = events.get(i).task().storePartition(store).find(events.get(i).event().key());
    }
    prefetch(states);
  }

  static void prefetch(@Nullable KeyState[] states) {
    for (KeyState state : states) {
      if (state != null) {
        state.prefetchValue();
      }
    }
    for (KeyState state : states) {
      if (state != null) {
        state.prefetchChanges();
      }
    }
  }

  private void requestAll(StateStore store, List<PartitionEvent> events) {
    if (!partitions.stream().allMatch(it -> it.storePartition(store).isComplete())) {
      events.forEach(it -> stateCache.request(it.task().storePartition(store), it.event().key()));
    }
  }

  private static void addQueued(InputQueue inputQueue, List<PartitionEvent> events) {
    ActiveTask task = inputQueue.source.activeTask();
    for (int i = 0; !task.isParked() && i < inputQueue.allowed; i++) {
      ReadEvents.Event event = requireNonNull(inputQueue.peek(i));
      events.add(
          new PartitionEvent(
              task, inputQueue, RepartitionedEvent.of(event, ArrivalPosition.stampOf(event))));
    }
  }

  /**
   * Processes an event whose state has been loaded. Returns false if the task is parked.
   *
   * @param arrival the position in the arrival order that the event's results get
   */
  boolean process(
      CompiledTopology.Repartition step,
      ActiveTask task,
      RepartitionedEvent event,
      ArrivalPosition arrival,
      boolean inMemory) {
    CommitBatch.Failure failure = null;
    if (!task.isParked()) {
      failure =
          commitBatch.attempt(
              () ->
                  new ProcessingContext(
                          commitBatch, task, event.origin(), event.timeMs(), arrival, step.name())
                      .withKey(event.key(), timeline),
              context -> step.sink().accept(event.value(step), context));
    }
    boolean taken =
        !task.isParked()
            && (failure == null
                || poisonPillHandler.skipOrDeadLetter(
                    commitBatch,
                    task,
                    event.origin().toString(),
                    failure,
                    cause -> deadLetter(step, event, cause),
                    0));
    if (taken) {
      task.current.events++;
    } else if (inMemory) {
      throw new CommitBatch.RerunException(
          step.name()); // an event in memory cannot wait for a resume
    } else if (failure != null) {
      poisonPillHandler.park(task, event.origin().toString(), failure);
    }
    poisonPillHandler.countFailedResults(commitBatch, task, event.origin());
    commitBatch.changed(task);
    return taken;
  }

  private Optional<Commit.Letter> deadLetter(
      CompiledTopology.Repartition step, RepartitionedEvent event, String cause) {
    try {
      return Optional.of(event.bytes(step))
          .filter(body ->
              body.length <= Math.min(runnerContext.maxBodyBytes(), CommitBatch.MAX_EVENT_BYTES))
          .map(body ->
              new Commit.Letter(
                  event.origin().task(), event.origin().number(), event.route(step), body, cause));
    } catch (RuntimeException unwritable) {
      // The event cannot be encoded for a dead letter. Rerun the batch through the repartition
      // queue, which needs the same encoding. The task that produced the event then fails, and
      // handles the failure.
      throw new CommitBatch.RerunException(step.name());
    }
  }
}

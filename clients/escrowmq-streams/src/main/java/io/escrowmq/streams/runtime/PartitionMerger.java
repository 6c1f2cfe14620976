package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.stream.coordinator.TaskRow;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Processes the events and timers of the partitions in arrival order, for a topology whose results
 * depend on that order. An event is <em>ready</em> when no earlier event can still reach its step,
 * or a step that shares state with that step. Readiness is decided from <em>frontiers</em>: a
 * step's frontier is the stamp (arrival time) before which the step has received all its events.
 * Not thread-safe.
 */
final class PartitionMerger {
  /**
   * The maximum number of timers that one round fires while events that were passed in memory are
   * waiting for the results of those timers. It exceeds a round's normal timer limit, because
   * events cannot stay in memory after the round: if any still wait, the batch must be rerun.
   */
  private static final int MAX_AWAITED_TIMERS = 4 * BatchSizer.MAX_EVENTS;

  private final CompiledTopology topology;
  private final StepGraph graph;
  private final WatermarkTimeline timeline;
  private final List<String> senderNames;

  private record ReadyEvent(ActiveTask task, int step, ArrivalQueue.Entry entry) {}

  PartitionMerger(CompiledTopology topology, WatermarkTimeline timeline) {
    this.topology = topology;
    this.timeline = timeline;
    graph = new StepGraph(topology);
    senderNames = graph.senderNames();
  }

  /** Whether the topics of all joined tables exist on a broker. */
  boolean hasAllTables(BrokerProgress response) {
    return IntStream.range(0, graph.steps.size())
        .allMatch(it -> graph.joinedTopics(it).stream().allMatch(response::hasTopic));
  }

  /** Processes ready events from the repartition queues, and returns their number. */
  int runQueued(PartitionEventProcessor processor, int maxEvents) {
    List<ActiveTask> partitions = processor.partitions();
    List<ReadyEvent> ready = new ArrayList<>();
    for (int i = 0; i < partitions.size(); i++) {
      ActiveTask task =
          partitions.get((int) ((processor.commitBatch().number + i) % partitions.size()));
      if (!task.isParked()) {
        task.arrivals.forEach(ArrivalQueue::addFetched);
        long[] frontiers = fetchedFrontiers(task);
        select(task, frontiers, maxEvents, ready);
        for (int step = 0; step < frontiers.length; step++) {
          boolean blocked = !task.arrivals.get(step).isEmpty() && !isReady(task, step, frontiers);
          task.inputsOf(graph.steps.get(step).name()).forEach(it -> it.blocked = blocked);
        }
      }
    }
    process(processor, ready);
    return ready.size();
  }

  /**
   * Fires due timers in a batch whose events go through the repartition queues instead of memory.
   * Returns the number of timers fired.
   */
  int runQueuedTimers(PartitionEventProcessor processor, int maxTimers) {
    if (graph.timers.isEmpty()) {
      return 0;
    }
    Map<ActiveTask, long[]> frontiers = new HashMap<>();
    for (ActiveTask task : processor.partitions()) {
      task.arrivals.forEach(ArrivalQueue::addFetched);
      frontiers.put(task, fetchedFrontiers(task));
    }
    return fireTimers(processor, task -> requireNonNull(frontiers.get(task)), maxTimers);
  }

  /**
   * Processes all events that were passed in memory, including the further events that this
   * processing repartitions, and fires due timers. Returns the number of timers fired.
   */
  int runInMemory(PartitionEventProcessor processor, int maxTimers) {
    if (topology.commutative()) {
      return runUnsorted(processor, maxTimers);
    }
    int fired = 0;
    boolean more = true;
    while (more) {
      sortInMemory(processor.commitBatch());
      long[] frontiers = inMemoryFrontiers(processor.partitions());
      List<ReadyEvent> ready = new ArrayList<>();
      processor.partitions().forEach(task -> select(task, frontiers, Integer.MAX_VALUE, ready));
      process(processor, ready);
      int limit = waitingStep(processor.partitions()) < 0 ? maxTimers : MAX_AWAITED_TIMERS;
      int timers = fireTimers(processor, task -> frontiers, limit - fired);
      fired += timers;
      more = !ready.isEmpty() || timers > 0;
    }
    int waiting = waitingStep(processor.partitions());
    if (waiting >= 0) {
      // Some events still wait for timers, but events in memory cannot outlive the batch. Rerun the
      // batch through the repartition queues, where the events can wait.
      throw new CommitBatch.RerunException(graph.steps.get(waiting).name());
    }
    return fired;
  }

  private int runUnsorted(PartitionEventProcessor processor, int maxTimers) {
    int fired = 0;
    int nextTimers = 0;
    for (CompiledTopology.Step step : topology.steps()) {
      if (step instanceof CompiledTopology.Repartition repartition) {
        processor.run(repartition);
      } else {
        long[] frontiers = inMemoryFrontiers(processor.partitions());
        fired +=
            fireTimers(
                processor, graph.timers.get(nextTimers++), task -> frontiers, maxTimers - fired);
      }
    }
    return fired;
  }

  private void sortInMemory(CommitBatch batch) {
    for (int step = 0; step < graph.steps.size(); step++) {
      for (RepartitionedEvent event : batch.drainInMemory(graph.steps.get(step).name())) {
        batch.repartitionRouter.owner(event.key()).arrivals.get(step).addInMemory(event);
      }
    }
  }

  /**
   * Returns the index of a step that has an unprocessed event in any partition, or -1 if there is
   * none.
   */
  private int waitingStep(List<ActiveTask> partitions) {
    for (ActiveTask task : partitions) {
      for (int step = 0; step < graph.steps.size(); step++) {
        if (!task.arrivals.get(step).isEmpty()) {
          return step;
        }
      }
    }
    return -1;
  }

  private long[] inMemoryFrontiers(List<ActiveTask> partitions) {
    long[] frontiers = new long[graph.steps.size()];
    long[] lowest = new long[graph.steps.size()];
    for (int step = 0; step < frontiers.length; step++) {
      frontiers[step] = ArrivalPosition.UNLIMITED;
      for (int sender : graph.senders[step]) {
        frontiers[step] = Math.min(frontiers[step], lowest[sender]);
      }
      long next = ArrivalPosition.UNLIMITED;
      for (ActiveTask task : partitions) {
        frontiers[step] = Math.min(frontiers[step], nextTimer(task, graph.sendingTimers(step)));
        next = Math.min(next, task.arrivals.get(step).nextStamp());
      }
      lowest[step] = Math.min(frontiers[step], next);
    }
    return frontiers;
  }

  /**
   * Returns the stamp of a partition's earliest unfired timer in the given stores, counting only
   * timers that emit results. Later events must wait for those results.
   */
  private long nextTimer(ActiveTask task, List<StepGraph.Timers> all) {
    long lowest = ArrivalPosition.UNLIMITED;
    for (StepGraph.Timers timers : all) {
      if (timers.hasResults()) {
        long dueMs = task.storePartition(timers.step().store()).timerCache.firstDueMs();
        lowest = Math.min(lowest, timeline.stampOfTimer(timers.watermark(), dueMs));
      }
    }
    return lowest;
  }

  /**
   * Returns the stamp of the earliest unfired timer that emits results, over all stores of the
   * given partitions.
   */
  long nextTimer(List<ActiveTask> partitions) {
    long lowest = ArrivalPosition.UNLIMITED;
    for (ActiveTask task : partitions) {
      lowest = Math.min(lowest, nextTimer(task, graph.timers));
    }
    return lowest;
  }

  private int fireTimers(
      PartitionEventProcessor processor, Function<ActiveTask, long[]> frontiers, int maxTimers) {
    int fired = 0;
    for (StepGraph.Timers timers : graph.timers) {
      fired += fireTimers(processor, timers, frontiers, maxTimers - fired);
    }
    return fired;
  }

  /**
   * Advances a store's watermark in each partition as far as the partition's processed events
   * allow, and then fires the timers that are due. Returns the number of timers fired.
   */
  private int fireTimers(
      PartitionEventProcessor processor,
      StepGraph.Timers timers,
      Function<ActiveTask, long[]> frontiersOfTask,
      int maxTimers) {
    for (ActiveTask task : processor.partitions()) {
      if (!task.isParked()) {
        long[] frontiers = frontiersOfTask.apply(task);
        long stamp = timeline.end();
        for (int step : timers.users()) {
          long progress = Math.min(frontiers[step], task.arrivals.get(step).nextStamp());
          // At equal stamps, these timers fire before the events of a step that comes later in the
          // topology. Such a step therefore lets them advance one stamp further.
          stamp = progress >= stamp ? stamp : progress + (step < timers.stepsBefore() ? 0 : 1);
        }
        task.advance(timers, timeline.at(stamp));
      }
    }
    return processor.timers().run(timers, graph.groupOf(timers), maxTimers);
  }

  private void select(ActiveTask task, long[] frontiers, int maxEvents, List<ReadyEvent> ready) {
    int before = -1;
    while (before < ready.size()) {
      before = ready.size();
      for (int step = 0; step < frontiers.length; step++) {
        while (ready.size() < maxEvents && isReady(task, step, frontiers)) {
          ready.add(new ReadyEvent(task, step, task.arrivals.get(step).remove()));
        }
      }
    }
  }

  /**
   * Whether the next event of a step can be processed, because neither this step nor a step that
   * shares state with it can still receive an earlier event. Among events with equal stamps, those
   * of the earlier step in the topology go first.
   */
  private boolean isReady(ActiveTask task, int step, long[] frontiers) {
    long stamp = task.arrivals.get(step).nextStamp();
    if (stamp == ArrivalPosition.NONE) {
      return true;
    }
    boolean ready = stamp < frontiers[step];
    for (int other : graph.conflicts[step]) {
      long progress = Math.min(frontiers[other], task.arrivals.get(other).nextStamp());
      ready &= other < step ? progress > stamp : progress >= stamp;
    }
    return ready;
  }

  private void process(PartitionEventProcessor processor, List<ReadyEvent> ready) {
    TimerProcessor timers = processor.timers();
    for (ReadyEvent it : ready) {
      StateKey key = it.entry().event.key();
      processor.request(it.task(), graph.steps.get(it.step()).stores(), key);
      timers.request(it.task(), graph.timersOf(it.step()), key);
    }
    processor.load();
    for (int i = 0; i < ready.size(); i++) {
      if (i % PartitionEventProcessor.PREFETCH_EVENTS == 0) {
        prefetch(ready, i);
      }
      ReadyEvent it = ready.get(i);
      ArrivalQueue queue = it.task().arrivals.get(it.step());
      RepartitionedEvent event = it.entry().event;
      List<StepGraph.Timers> own = graph.timersOf(it.step());
      // An event may reach the step after later events have been processed. Its results then get
      // the stamp of the last processed event, so that they do not overtake results that were
      // already sent.
      ArrivalPosition arrival =
          new ArrivalPosition(
              Math.max(event.arrival().stamp(), queue.lastStamp()),
              ArrivalPosition.ofStep(it.step(), it.task().name().number()));
      timers.fireBeforeEvent(it.task(), own, event.key(), arrival.stamp(), it.step());
      if (processor.commitBatch().hasRoom()
          && processor.process(
              graph.steps.get(it.step()), it.task(), event, arrival, it.entry().isInMemory())) {
        queue.taken(it.entry());
        timers.fireOverdue(it.task(), own, event.key(), arrival.stamp());
      } else {
        queue.putBack(it.entry());
      }
    }
  }

  /**
   * Loads the state of the next events' keys into the CPU cache, for the first store of each
   * event's step.
   */
  private void prefetch(List<ReadyEvent> ready, int from) {
    @Nullable KeyState[] states =
        new KeyState[Math.min(PartitionEventProcessor.PREFETCH_EVENTS, ready.size() - from)];
    for (int i = 0; i < states.length; i++) {
      ReadyEvent next = ready.get(from + i);
      List<StateStore> stores = graph.steps.get(next.step()).stores();
      states[i] =
          stores.isEmpty()
              ? null
              : next.task().storePartition(stores.get(0)).find(next.entry().event.key());
    }
    PartitionEventProcessor.prefetch(states);
  }

  private long[] fetchedFrontiers(ActiveTask task) {
    long[] frontiers = new long[graph.steps.size()];
    Arrays.setAll(frontiers, step -> fetchedFrontier(task, step));
    return frontiers;
  }

  private long fetchedFrontier(ActiveTask task, int index) {
    CompiledTopology.Repartition step = graph.steps.get(index);
    List<String> missing = new ArrayList<>(graph.joinedTopics(index));
    long frontier = ArrivalPosition.UNLIMITED;
    for (InputQueue queue : task.inputsOf(step.name())) {
      BrokerProgress response = queue.fetchedResponse();
      if (response == null) {
        return ArrivalPosition.NONE;
      }
      frontier = Math.min(frontier, response.frontier(step));
      missing.removeIf(response::hasTopic);
    }
    if (!missing.isEmpty() || frontier == ArrivalPosition.UNLIMITED) {
      return ArrivalPosition.NONE;
    }
    return graph.timers.isEmpty() ? frontier : Math.min(frontier, timeline.end());
  }

  /** Returns the stamp before which a partition has processed all events of a step. */
  private long progress(ActiveTask task, int step) {
    ArrivalQueue queue = task.arrivals.get(step);
    queue.addFetched();
    return Math.min(fetchedFrontier(task, step), queue.nextStamp());
  }

  /**
   * Returns how far a partition has progressed, for the report to other tasks. For each step that
   * sends to another step, the map has the stamp before which the partition has sent all results.
   * The entry for {@link TaskRow#SOURCE} is the minimum over all steps.
   *
   * @param withFired whether to add the time up to which the timers of each sender have fired
   */
  Map<String, Long> frontiersOf(ActiveTask task, boolean withFired) {
    long[] progress = new long[graph.steps.size()];
    Arrays.setAll(progress, step -> progress(task, step));
    Map<String, Long> frontiers = new HashMap<>();
    frontiers.put(
        ArrivalPosition.frontierName(TaskRow.SOURCE),
        Math.min(
            Arrays.stream(progress).min().orElse(ArrivalPosition.NONE),
            nextTimer(task, graph.timers)));
    for (String name : senderNames) {
      List<StepGraph.Timers> timers = graph.timersNamed(name);
      long frontier =
          Math.min(
              graph.stepsOf(name).mapToLong(it -> progress[it]).min().orElseThrow(),
              nextTimer(task, timers));
      frontiers.put(ArrivalPosition.frontierName(name), frontier);
      if (withFired && !timers.isEmpty()) {
        frontiers.put(
            BrokerProgress.firedName(name), timeline.at(frontier)[timers.get(0).watermark()]);
      }
    }
    return frontiers;
  }
}

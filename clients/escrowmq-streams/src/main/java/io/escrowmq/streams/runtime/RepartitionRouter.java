package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Chooses how an event reaches its partition. The event is passed in memory if this task runner
 * owns the partition and none of its earlier events are still in the queue; otherwise it goes
 * through the queue. Not thread-safe.
 */
final class RepartitionRouter {
  /**
   * The maximum number of batches for which sources pause until the queues are drained, so that
   * events can be passed in memory again.
   */
  private static final int MAX_PAUSED_BATCHES = 8;

  /**
   * The number of batches until the next attempt, if the pause did not drain the queues or passing
   * events in memory failed.
   */
  private static final int BACKOFF_BATCHES = 64;

  private final Map<String, CompiledTopology.Repartition> steps = new HashMap<>();
  private final Map<String, boolean[]> direct = new HashMap<>();
  private final Map<String, Long> queueOnlyUntil = new HashMap<>();
  private final @Nullable ActiveTask[] partitions;
  private long round;
  private long pauseAllowedFrom;
  private int pausedBatches;
  private final boolean ordered;
  private boolean allDirect;

  RepartitionRouter(CompiledTopology compiledTopology, int partitionCount) {
    partitions = new ActiveTask[partitionCount];
    ordered = compiledTopology.ordered();
    for (CompiledTopology.Repartition step : compiledTopology.repartitions()) {
      steps.put(step.name(), step);
      direct.put(step.name(), new boolean[partitionCount]);
    }
  }

  void assign(Collection<ActiveTask> tasks) {
    Arrays.fill(partitions, null);
    tasks.stream()
        .filter(it -> it.name().isPartition())
        .forEach(it -> partitions[it.name().number()] = it);
  }

  CompiledTopology.Repartition step(String name) {
    CompiledTopology.Repartition step = steps.get(name);
    if (step == null) {
      throw new IllegalArgumentException("the topology has no step " + name);
    }
    return step;
  }

  ActiveTask owner(StateKey key) {
    return requireNonNull(partitions[key.partition(partitions.length)]);
  }

  /** Returns the step's queue on this broker, if this task runner reads it. */
  Optional<InputQueue> ownInput(String step, int partition) {
    return Optional.ofNullable(partitions[partition]).map(task -> task.inputsOf(step).get(0));
  }

  boolean isDirect(String step, int partition) {
    return requireNonNull(direct.get(step))[partition];
  }

  /**
   * Whether the batch passes all events in memory. An ordered topology passes either all or none.
   */
  boolean isAllDirect() {
    return allDirect;
  }

  void forceThroughQueue(String step) {
    queueOnlyUntil.put(step, round + BACKOFF_BATCHES);
  }

  /**
   * Chooses for each step and partition whether the next batch passes events in memory or through
   * the queue.
   *
   * @return true if the sources must pause
   */
  boolean plan(boolean useMemory) {
    round++;
    boolean behind = false;
    boolean possible = useMemory && (!ordered || canPassAllInMemory());
    allDirect = true;
    for (Map.Entry<String, boolean[]> step : direct.entrySet()) {
      boolean allowed = possible && queueOnlyUntil.getOrDefault(step.getKey(), 0L) <= round;
      behind |= plan(step.getKey(), step.getValue(), allowed);
    }
    if (ordered && !allDirect) {
      direct.values().forEach(ways -> Arrays.fill(ways, false));
    }
    return pausesFor(behind);
  }

  private boolean canPassAllInMemory() {
    return Arrays.stream(partitions).allMatch(it -> it != null && !it.isParked())
        && queueOnlyUntil.values().stream().allMatch(it -> it <= round);
  }

  private boolean pausesFor(boolean behind) {
    pausedBatches = behind && round >= pauseAllowedFrom ? pausedBatches + 1 : 0;
    if (pausedBatches > MAX_PAUSED_BATCHES) {
      pauseAllowedFrom = round + BACKOFF_BATCHES;
      pausedBatches = 0;
    }
    return pausedBatches > 0;
  }

  private boolean plan(String step, boolean[] ways, boolean allowed) {
    boolean behind = false;
    for (int i = 0; i < ways.length; i++) {
      ActiveTask task = partitions[i];
      boolean possible = allowed && task != null && !task.isParked();
      ways[i] = possible && hasCaughtUp(requireNonNull(task).inputsOf(step).get(0));
      allDirect &= ways[i];
      behind |= possible && !ways[i];
    }
    return behind;
  }

  private boolean hasCaughtUp(InputQueue queue) {
    return queue.hasCaughtUp() && (!ordered || queue.isDrained());
  }
}

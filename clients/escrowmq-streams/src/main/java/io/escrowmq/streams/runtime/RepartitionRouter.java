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
 * owns the partition and none of the runner's earlier events are still in the partition's
 * repartition queue; otherwise it goes through the queue. Not thread-safe.
 */
final class RepartitionRouter {
  /**
   * The maximum number of consecutive batches in which input topics are not read, to let the
   * repartition queues drain. Events can be passed in memory only after these queues have drained.
   */
  private static final int MAX_PAUSED_BATCHES = 8;

  /**
   * The number of batches for which the router keeps using the repartition queues after a failed
   * attempt to pass events in memory: either pausing the input did not drain the queues, or a batch
   * had to be rerun.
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

  RepartitionRouter(CompiledTopology topology, int partitionCount) {
    partitions = new ActiveTask[partitionCount];
    ordered = topology.ordered();
    for (CompiledTopology.Repartition step : topology.repartitions()) {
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

  /**
   * Returns the step's repartition queue for a partition on this runner's own broker, or empty if
   * another task runner owns the partition.
   */
  Optional<InputQueue> ownInput(String step, int partition) {
    return Optional.ofNullable(partitions[partition]).map(task -> task.inputsOf(step).get(0));
  }

  boolean isDirect(String step, int partition) {
    return requireNonNull(direct.get(step))[partition];
  }

  /**
   * Whether the current batch passes all events in memory. If the topology depends on the order of
   * events, false means that all events go through the repartition queues.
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
   * @return true if the batch must not read input topics, so that the repartition queues drain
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
      direct.values().forEach(directByPartition -> Arrays.fill(directByPartition, false));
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

  private boolean plan(String step, boolean[] directByPartition, boolean allowed) {
    boolean behind = false;
    for (int i = 0; i < directByPartition.length; i++) {
      ActiveTask task = partitions[i];
      boolean possible = allowed && task != null && !task.isParked();
      directByPartition[i] = possible && hasCaughtUp(requireNonNull(task).inputsOf(step).get(0));
      allDirect &= directByPartition[i];
      behind |= possible && !directByPartition[i];
    }
    return behind;
  }

  private boolean hasCaughtUp(InputQueue queue) {
    return queue.hasCaughtUp() && (!ordered || queue.isDrained());
  }
}

package io.escrowmq.streams.runtime;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/**
 * The tasks that a task runner currently owns, and the queues that they read.
 *
 * @param sources the queues of input topics, in the order in which messages with the same arrival
 *     time are processed
 * @param queues the repartition queues, which the partitions read
 */
record AssignedTasks(
    List<ActiveTask> tasks,
    List<ActiveTask> partitions,
    List<InputQueue> sources,
    List<InputQueue> queues) {
  static final AssignedTasks NONE = new AssignedTasks(List.of(), List.of(), List.of(), List.of());

  static AssignedTasks of(Collection<ActiveTask> tasks, CompiledTopology topology) {
    List<ActiveTask> partitions = tasks.stream().filter(it -> it.name().isPartition()).toList();
    List<ActiveTask> sources =
        tasks.stream()
            .filter(it -> !it.name().isPartition())
            .sorted(
                Comparator.comparing((ActiveTask it) -> !topology.isTable(it.name().topic()))
                    .thenComparingInt(it -> topology.plan().inputs().indexOf(it.name().topic()))
                    .thenComparing(ActiveTask::name))
            .toList();
    return new AssignedTasks(
        List.copyOf(tasks), partitions, inputsOf(sources), inputsOf(partitions));
  }

  /** Returns the changelogs of the stores that the partitions have used so far. */
  List<StateChangelog> changelogs() {
    return partitions.stream()
        .flatMap(it -> it.stores.stream())
        .filter(it -> it.store.hasChangelog())
        .map(it -> it.changelog)
        .toList();
  }

  private static List<InputQueue> inputsOf(List<ActiveTask> tasks) {
    return tasks.stream().flatMap(it -> it.inputs.values().stream()).flatMap(List::stream).toList();
  }
}

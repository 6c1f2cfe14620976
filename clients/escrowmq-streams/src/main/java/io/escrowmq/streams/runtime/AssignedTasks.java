package io.escrowmq.streams.runtime;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/**
 * The tasks of a task runner.
 *
 * @param sources the inputs of the tasks that read topics, in the order in which events with equal
 *     stamps are processed
 * @param queues the inputs of the partitions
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

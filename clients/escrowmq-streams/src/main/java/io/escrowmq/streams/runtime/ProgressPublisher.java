package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.TaskRow;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reports the progress of this runner's tasks to other task runners. A task's progress is its
 * frontier: the stamp before which it has processed all events. Frontiers travel in fetch requests
 * and the broker keeps them only in memory, so that idle tasks cause no writes. Not thread-safe.
 */
final class ProgressPublisher {
  /**
   * The progress after each batch that the broker has not committed yet. It must not be reported
   * before the commit, because the batch may still fail.
   */
  private final Deque<Snapshot> unconfirmed = new ArrayDeque<>();

  private List<ReadEvents.Report> confirmed = List.of();

  private record Snapshot(long batch, List<ReadEvents.Report> reports) {}

  /**
   * Records how far each task has progressed at the end of a batch.
   *
   * @param partitions returns the frontiers of a partition; null if events are passed in memory
   */
  void recordFrontiers(
      long batch,
      AssignedTasks assigned,
      @Nullable Function<ActiveTask, Map<String, Long>> partitions) {
    List<ReadEvents.Report> reports = new ArrayList<>();
    for (InputQueue queue : assigned.sources()) {
      ActiveTask task = queue.source.activeTask();
      if (!queue.isDrained()) {
        String name = ArrivalPosition.frontierName(TaskRow.SOURCE);
        reports.add(new ReadEvents.Report(task.name(), Map.of(name, queue.frontier())));
      } else if (partitions != null && task.current.events > 0) {
        // Under steady input, other task runners never see the queue as drained. A task without
        // events reports nothing, because its next owner may preload the first messages.
        String name = BrokerProgress.drainedName(task.topology.loadsOf(task.name().topic()));
        reports.add(new ReadEvents.Report(task.name(), Map.of(name, queue.frontier())));
      }
    }
    if (partitions != null) {
      assigned
          .partitions()
          .forEach(it -> reports.add(new ReadEvents.Report(it.name(), partitions.apply(it))));
    }
    unconfirmed.add(new Snapshot(batch, reports));
  }

  /** Returns the tasks' progress at the end of the newest committed batch. */
  List<ReadEvents.Report> reports(long committedBatch) {
    while (!unconfirmed.isEmpty() && unconfirmed.element().batch() <= committedBatch) {
      confirmed = unconfirmed.remove().reports();
    }
    return confirmed;
  }

  /** Called when the task runner's set of tasks has changed, or its batches were discarded. */
  void clear() {
    unconfirmed.clear();
    confirmed = List.of();
  }
}

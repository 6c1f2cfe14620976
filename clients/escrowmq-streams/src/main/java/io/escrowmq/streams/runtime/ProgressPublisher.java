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
 * Reports the progress of this runner's tasks to other task runners. Frontiers are sent to the
 * broker but not stored, so that idle tasks cause no writes. Not thread-safe.
 */
final class ProgressPublisher {
  /** A frontier is valid only once its batch has been committed. */
  private final Deque<Snapshot> unconfirmed = new ArrayDeque<>();

  private List<ReadEvents.Report> confirmed = List.of();

  private record Snapshot(long batch, List<ReadEvents.Report> reports) {}

  /**
   * Records the frontiers at the end of a batch.
   *
   * @param partitions returns the frontiers of a partition; null if events are passed in memory
   */
  void recordFrontiers(
      long batch,
      AssignedTasks assigned,
      @Nullable Function<ActiveTask, Map<String, Long>> partitions) {
    List<ReadEvents.Report> reports = new ArrayList<>();
    for (InputQueue queue : assigned.sources()) {
      // A drained queue needs no report, because the broker already knows its frontier.
      if (!queue.isDrained()) {
        reports.add(
            new ReadEvents.Report(
                queue.source.activeTask().name(),
                Map.of(ArrivalPosition.frontierName(TaskRow.SOURCE), queue.frontier())));
      }
    }
    if (partitions != null) {
      assigned
          .partitions()
          .forEach(it -> reports.add(new ReadEvents.Report(it.name(), partitions.apply(it))));
    }
    unconfirmed.add(new Snapshot(batch, reports));
  }

  /** Returns the newest frontiers that may be reported. */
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

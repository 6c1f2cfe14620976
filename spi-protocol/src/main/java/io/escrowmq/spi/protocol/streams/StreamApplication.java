package io.escrowmq.spi.protocol.streams;

import io.escrowmq.spi.storage.Internal;
import io.escrowmq.stream.coordinator.ApplicationRow;
import io.escrowmq.stream.coordinator.StateSize;
import io.escrowmq.stream.coordinator.StreamLimits;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import java.util.List;
import java.util.Map;

/**
 * One broker's view of a stream application.
 *
 * @param row the application's name, layout and plan
 * @param instances the connected instances, sorted
 * @param tasks the tasks hosted on this broker, sorted
 * @param backlogs the backlog on this broker for each task that has one; a partition's task may be
 *     hosted on another broker
 * @param refusal the reason and remedy if a commit was rejected in the last few seconds; otherwise
 *     empty
 * @param stall the reason and remedy if an instance reports that the watermark does not advance;
 *     otherwise empty
 */
@Internal
public record StreamApplication(
    ApplicationRow row,
    List<String> instances,
    List<Task> tasks,
    Map<TaskName, Backlog> backlogs,
    StreamLimits limits,
    String refusal,
    String stall) {

  /** Creates the view of an application whose watermark is not stalled. */
  public StreamApplication(
      ApplicationRow row,
      List<String> instances,
      List<Task> tasks,
      Map<TaskName, Backlog> backlogs,
      StreamLimits limits,
      String refusal) {
    this(row, instances, tasks, backlogs, limits, refusal, "");
  }

  /**
   * A task.
   *
   * @param owner the instance that owns the task; empty if unassigned
   */
  public record Task(TaskRow row, String owner) {}

  /**
   * The events that a task has not committed.
   *
   * @param oldestMs when the oldest event was stored, in milliseconds since the epoch
   */
  public record Backlog(long events, long oldestMs) {}

  /** Returns the application's name, which is also the name of its consumer group. */
  public String name() {
    return row.name();
  }

  /** Returns the total state size of the tasks on this broker. */
  public StateSize size() {
    return tasks.stream().map(it -> it.row().size()).reduce(StateSize.NONE, StateSize::plus);
  }
}

package io.escrowmq.spi.protocol.streams;

import io.escrowmq.stream.coordinator.ApplicationRow;
import io.escrowmq.stream.coordinator.StateSize;
import io.escrowmq.stream.coordinator.StreamLimits;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import java.util.List;
import java.util.Map;

/**
 * What one broker has of a stream application.
 *
 * @param row its name, layout and plan
 * @param instances those that are connected, sorted
 * @param tasks those that are at home here, sorted
 * @param backlogs what waits here, for each task that has any; a partition may be at home on
 *     another broker
 * @param refusal why a commit was refused in the last seconds, with the remedy; empty if none was
 */
public record StreamApplication(
    ApplicationRow row,
    List<String> instances,
    List<Task> tasks,
    Map<TaskName, Backlog> backlogs,
    StreamLimits limits,
    String refusal) {

  /**
   * A task.
   *
   * @param owner one of the instances; empty if none has it
   */
  public record Task(TaskRow row, String owner) {}

  /**
   * Events that a task has not committed.
   *
   * @param oldestMs when the oldest was stored, milliseconds since the epoch
   */
  public record Backlog(long events, long oldestMs) {}

  /** Its name, which is also that of its consumer group. */
  public String name() {
    return row.name();
  }

  /** Of all tasks here. */
  public StateSize size() {
    return tasks.stream().map(it -> it.row().size()).reduce(StateSize.NONE, StateSize::plus);
  }
}

package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.TaskRow;
import io.escrowmq.streams.runtime.WatermarkHistory.Checkpoint;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Parks the partitions whose results would be wrong because shards went back in time to different
 * moments, unless an operator has accepted that with {@code --skip}. Not thread-safe.
 */
final class RewindHandler {
  private static final Logger log = LoggerFactory.getLogger(RewindHandler.class);

  private final TaskRunner.RunnerContext runnerContext;

  RewindHandler(TaskRunner.RunnerContext runnerContext) {
    this.runnerContext = runnerContext;
  }

  /** Handles a partition that has processed events which the writing shard has lost. */
  void onLostEvents(InputQueue queue, RemoteIncarnation remote) {
    String cause =
        ("broker %s went back in time, and has lost events that this task has processed. If the"
                + " task continues, the events that the broker writes again count twice")
            .formatted(remote.broker());
    if (skipOrPark(queue.source.activeTask(), queue.source.name(), remote.broker(), cause)) {
      remote.acceptLoss();
    }
  }

  /**
   * Handles the partitions that have processed fewer events than a checkpoint presumes. The
   * watermarks before the checkpoint are deleted, so these partitions would close their windows too
   * early, and treat the repeated events as late.
   */
  void onCheckpoint(Checkpoint checkpoint, List<ActiveTask> partitions, CommitBatch batch) {
    List<Long> presumed = checkpoint.processedEvents();
    for (ActiveTask task : partitions) {
      int partition = task.name().number();
      if (partition < presumed.size()
          && task.current.events < presumed.get(partition)
          && task.current.acceptedCheckpoint != checkpoint.stamp()
          && !task.isParked()) {
        onLostProgress(task, checkpoint, presumed.get(partition) - task.current.events);
        batch.changed(task);
      }
    }
  }

  private void onLostProgress(ActiveTask task, Checkpoint checkpoint, long events) {
    String cause =
        ("broker %s went back in time, and has lost this task's results for %s events, but the"
                + " watermarks on other brokers have passed these events. If the task continues,"
                + " it closes windows without them, and treats them as late")
            .formatted(runnerContext.home(), events);
    String step = task.inputs.keySet().iterator().next();
    if (skipOrPark(task, step, runnerContext.home(), cause)) {
      task.current.acceptedCheckpoint = checkpoint.stamp();
    }
  }

  /** Returns true if an operator has accepted the rewind, and otherwise parks the task. */
  private boolean skipOrPark(ActiveTask task, String step, String broker, String cause) {
    String origin = TaskRow.Stop.REWIND + broker;
    if (task.current.skip.equals(origin)) {
      task.current.skip = "";
      return true;
    }
    String application = runnerContext.application();
    String text =
        ("%s. Compute the results again with './mq streams reset %s', or accept wrong results"
                + " with './mq streams resume %s --skip'")
            .formatted(cause, application, application);
    task.current.stop =
        new TaskRow.Stop(step, origin, text, runnerContext.settings().clock().millis());
    log.error("{} parked task {}: {}", application, task.name(), text);
    return false;
  }
}

package io.escrowmq.light;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** A {@link ListenerJob} in the queue of a {@link ListenerPool}. Runs once. */
final class ListenerTask implements Runnable {
  private final ListenerPool listenerPool;
  private final ListenerJob job;
  private final int count;
  private final @Nullable Queue<Runnable> mergeFrom;

  /**
   * Creates the task.
   *
   * @param mergeFrom the queue whose next tasks may join this task's listener call; null for none
   */
  ListenerTask(ListenerPool listenerPool, ListenerJob job, @Nullable Queue<Runnable> mergeFrom) {
    this.listenerPool = listenerPool;
    this.job = job;
    this.count = job.remaining();
    this.mergeFrom = mergeFrom != null && job.mayMerge() ? mergeFrom : null;
  }

  @Override
  public void run() {
    if (mergeFrom == null) {
      finish();
      return;
    }
    List<ListenerTask> tasks = new ArrayList<>(List.of(this));
    int room = listenerPool.batchSize() - count;
    while (mergeFrom.peek() instanceof ListenerTask next
        && next.mergeFrom != null
        && next.count <= room
        && mergeFrom.remove(next)) {
      tasks.add(next);
      room -= next.count;
    }
    if (tasks.size() > 1 && !listenerPool.isAbandoned()) {
      ListenerJob.callTogether(listenerPool, tasks.stream().map(task -> task.job).toList());
    }
    tasks.forEach(ListenerTask::finish);
  }

  /** Processes the messages that no merged call has settled. */
  private void finish() {
    job.run();
    listenerPool.onJobRun(job, count);
  }
}

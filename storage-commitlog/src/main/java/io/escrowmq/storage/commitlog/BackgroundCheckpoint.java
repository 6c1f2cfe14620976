package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.commitlog.views.LogViews;
import io.escrowmq.storage.commitlog.views.ViewStore;
import java.time.Duration;

/**
 * Writes a checkpoint of the views on behalf of a background task, such as retention. The engine
 * thread only starts the flush and keeps acknowledging sends, while the task's own thread waits for
 * the files. Thread-safe.
 */
record BackgroundCheckpoint(LogViews views, EngineThread thread) {

  private static final long POLL_NANOS = 1_000_000;

  private enum Start {
    NOT_YET,
    STARTED,
    IMPOSSIBLE
  }

  /**
   * Returns when all changes that were applied before the call are in a durable checkpoint.
   *
   * @return false if the store has failed, or the disk has no room for the checkpoint
   */
  boolean write() {
    ViewStore store = views.store();
    Start start = Start.NOT_YET;
    // After a failed flush, isFlushing() stays true forever. The loop still ends, because
    // DiskMonitor notices the failure and records it in the LogDevice.
    while (thread.device().failure().isEmpty()) {
      if (start == Start.NOT_YET) {
        start = thread.call(this::tryStart);
      } else if (start == Start.IMPOSSIBLE || !store.isFlushing()) {
        return start == Start.STARTED;
      }
      TimeSource.system().sleep(Duration.ofNanos(POLL_NANOS));
    }
    return false;
  }

  private Start tryStart() {
    if (views.store().isFlushing() || !views.isReadyForCheckpoint()) {
      return Start.NOT_YET;
    }
    boolean needed = thread.committer().applied() != thread.checkpointed() || views.isChanged();
    return !needed || thread.checkpointNow(false) ? Start.STARTED : Start.IMPOSSIBLE;
  }
}

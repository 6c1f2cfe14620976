package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.storage.commitlog.log.DurableMark;
import io.escrowmq.storage.commitlog.log.LogCopy;
import io.escrowmq.storage.commitlog.log.LogDevice;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;

/**
 * Takes snapshots of an open store: the views as of their last checkpoint, and the log up to the
 * last acknowledged batch. Opening a snapshot replays the log from that checkpoint, as after a
 * crash. Retention waits while a snapshot is taken; reads and writes continue.
 */
record CommitLogSnapshots(RecoveredLog files, EngineThread thread, CommitLogMaintenance maintenance)
    implements Snapshots.OfFiles {

  @Override
  public Set<Path> write(Path directory) throws IOException {
    return maintenance.withoutRetention(() -> {
      // Copy the views before the log, so that the copied log is never behind them. Recovery
      // replays a log that is ahead of the views, but reports a log that is behind as corrupt.
      files.views().store().linkFiles(directory.resolve(RecoveredLog.VIEWS));
      long end = thread.committer().applied();
      sync(end);
      DurableMark.create(directory.resolve(RecoveredLog.MARK), files.segments().storeId(), end);
      return new LogCopy(files.segments(), files.pressure())
          .write(end, directory.resolve(RecoveredLog.LOG));
    });
  }

  /**
   * Syncs the log up to the position, because writes with the durability {@code WRITTEN} are
   * acknowledged before their sync.
   */
  private void sync(long end) {
    LogDevice device = thread.device();
    if (device.durable() < end) {
      device.force();
    }
    if (device.durable() < end) {
      throw device.failure().orElseThrow();
    }
  }
}

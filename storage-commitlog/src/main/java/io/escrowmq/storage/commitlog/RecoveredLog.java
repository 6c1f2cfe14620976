package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.DirectoryLock;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.engine.Signal;
import io.escrowmq.storage.commitlog.log.DiskPressure;
import io.escrowmq.storage.commitlog.log.DurableMark;
import io.escrowmq.storage.commitlog.log.LogKind;
import io.escrowmq.storage.commitlog.log.LogSegments;
import io.escrowmq.storage.commitlog.log.SegmentPreallocator;
import io.escrowmq.storage.commitlog.views.LogViews;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The components of a store that has been opened and recovered: segments, views, durable mark and
 * the recovered end of the log.
 */
record RecoveredLog(
    CommitLogOptions options,
    LogSegments logSegments,
    SegmentPreallocator preallocator,
    DiskPressure pressure,
    LogViews logViews,
    MutationRules rules,
    DurableMark mark,
    LogRecovery.RecoveryResult end) {

  // Names in the store's directory: the segment directory, the views directory, and the file with
  // the synced position.
  static final String LOG = "log";
  static final String VIEWS = "views";
  static final String MARK = "durable-mark";

  /** Locks the directory, opens the files and replays the end of the log. */
  static RecoveredLog open(
      StorageSettings settings,
      StorageContext context,
      CommitLogRuntime.EngineKind engineKind,
      Signal signal,
      CloseableStack closeableStack)
      throws IOException {
    CommitLogOptions options = CommitLogOptions.of(settings.options());
    Path directory = settings.directory();
    Disk disk = context.disk();
    closeableStack.add(DirectoryLock.take(directory));
    LogSegments logSegments =
        closeableStack.add(LogSegments.open(disk, directory.resolve(LOG), engineKind.log()));
    DiskPressure pressure = new DiskPressure(disk, directory, options.disk());
    pressure.sample();
    SegmentPreallocator supply =
        closeableStack.add(
            new SegmentPreallocator(logSegments, context.time(), pressure, signal::raise));
    if (logSegments.isEmpty()) {
      logSegments.add(supply.createNow(0, options.firstSegmentBytes()));
    }
    DurableMark mark =
        closeableStack.add(new DurableMark(disk, directory.resolve(MARK), logSegments::storeId));
    disk.forceDirectory(directory);
    RecoveredViews recovered =
        RecoveredViews.open(
            new RecoveredViews.RecoveryInputs(directory, logSegments, pressure, mark.read()));
    return new RecoveredLog(
        options,
        logSegments,
        supply,
        pressure,
        closeableStack.add(recovered.logViews()),
        recovered.rules(),
        mark,
        engineKind.log() == LogKind.REPLICATED
            ? recovered.end().endBefore(logSegments)
            : recovered.end());
  }
}

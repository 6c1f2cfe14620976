package io.escrowmq.storage.commitlog;

import io.escrowmq.rocksdb.files.CloseableStack;
import io.escrowmq.spi.storage.DirectoryLock;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.engine.Signal;
import io.escrowmq.spi.storage.stalls.StallLog;
import io.escrowmq.storage.commitlog.log.DiskPressure;
import io.escrowmq.storage.commitlog.log.DurableMark;
import io.escrowmq.storage.commitlog.log.LogKind;
import io.escrowmq.storage.commitlog.log.LogSegments;
import io.escrowmq.storage.commitlog.log.SegmentPreallocator;
import io.escrowmq.storage.commitlog.views.LogViews;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The components of a store that has been opened and recovered: the segments, the views, the file
 * that records the synced position, and the recovered end of the log.
 */
record RecoveredLog(
    CommitLogOptions options,
    LogSegments segments,
    SegmentPreallocator preallocator,
    DiskPressure pressure,
    LogViews views,
    MutationRules rules,
    DurableMark mark,
    StallLog stalls,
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
      CommitLogRuntime.EngineKind kind,
      Signal signal,
      CloseableStack closeableStack)
      throws IOException {
    CommitLogOptions options = CommitLogOptions.of(settings.options(), settings.retention());
    Path directory = settings.directory();
    Disk disk = context.disk();
    closeableStack.add(DirectoryLock.take(directory));
    StallLog stalls = new StallLog(context.time()::nanos);
    LogSegments segments =
        closeableStack.add(
            LogSegments.open(
                disk, directory.resolve(LOG), kind.log(), options.segmentFiles(), stalls));
    DiskPressure pressure = new DiskPressure(disk, directory, options.disk(), segments.spares());
    pressure.sample();
    SegmentPreallocator preallocator =
        closeableStack.add(
            new SegmentPreallocator(segments, context.time(), pressure, signal::raise));
    if (segments.isEmpty()) {
      segments.add(preallocator.createNow(0, options.firstSegmentBytes()));
    }
    segments.checkDirectIo();
    DurableMark mark =
        closeableStack.add(new DurableMark(disk, directory.resolve(MARK), segments::storeId));
    disk.forceDirectory(directory);
    RecoveredViews recovered =
        RecoveredViews.open(
            new RecoveredViews.RecoveryInputs(
                directory, segments, pressure, mark.read(), options.groupSpanBytes()));
    return new RecoveredLog(
        options,
        segments,
        preallocator,
        pressure,
        closeableStack.add(recovered.logViews()),
        recovered.rules(),
        mark,
        stalls,
        kind.log() == LogKind.REPLICATED ? recovered.end().endBefore(segments) : recovered.end());
  }
}

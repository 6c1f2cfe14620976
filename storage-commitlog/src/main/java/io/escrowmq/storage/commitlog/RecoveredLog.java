package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.DirectoryLock;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.engine.Signal;
import io.escrowmq.storage.commitlog.log.DiskPressure;
import io.escrowmq.storage.commitlog.log.DurableMark;
import io.escrowmq.storage.commitlog.log.LogKind;
import io.escrowmq.storage.commitlog.log.SegmentSupply;
import io.escrowmq.storage.commitlog.log.Segments;
import io.escrowmq.storage.commitlog.views.Views;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The opened and recovered files of a store: all components that the threads work on.
 */
record RecoveredLog(
    CommitLogOptions options,
    Segments segments,
    SegmentSupply supply,
    DiskPressure pressure,
    Views views,
    MutationRules rules,
    DurableMark mark,
    Recovery.Recovered end) {

  // Names in the store's directory: the segment directory, the views directory, and the file with
  // the synced position.
  static final String LOG = "log";
  static final String VIEWS = "views";
  static final String MARK = "durable-mark";

  /** Locks the directory, opens the files and replays the end of the log. */
  static RecoveredLog open(
      StorageSettings settings,
      StorageContext context,
      Engine.Kind kind,
      Signal signal,
      Resources resources)
      throws IOException {
    CommitLogOptions options = CommitLogOptions.of(settings.options());
    Path directory = settings.directory();
    Disk disk = context.disk();
    resources.add(DirectoryLock.take(directory));
    Segments segments = resources.add(Segments.open(disk, directory.resolve(LOG), kind.log()));
    DiskPressure pressure = new DiskPressure(disk, directory, options.disk());
    pressure.sample();
    SegmentSupply supply =
        resources.add(new SegmentSupply(segments, context.time(), pressure, signal::raise));
    if (segments.isEmpty()) {
      segments.add(supply.createNow(0, options.firstSegmentBytes()));
    }
    DurableMark mark =
        resources.add(new DurableMark(disk, directory.resolve(MARK), segments::storeId));
    disk.forceDirectory(directory);
    RecoveredViews recovered =
        RecoveredViews.open(new RecoveredViews.Source(directory, segments, pressure, mark.read()));
    return new RecoveredLog(
        options,
        segments,
        supply,
        pressure,
        resources.add(recovered.views()),
        recovered.rules(),
        mark,
        kind.log() == LogKind.REPLICATED ? recovered.end().endBefore(segments) : recovered.end());
  }
}

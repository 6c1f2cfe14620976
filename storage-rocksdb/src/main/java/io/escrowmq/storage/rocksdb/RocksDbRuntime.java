package io.escrowmq.storage.rocksdb;

import io.escrowmq.rocksdb.files.BackgroundScheduler;
import io.escrowmq.rocksdb.files.DeletedRowCompaction;
import io.escrowmq.rocksdb.files.RecycledRecordRepair;
import io.escrowmq.rocksdb.files.SizeRetentionTrigger;
import io.escrowmq.spi.storage.DirectoryLock;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.engine.AppendListeners;
import io.escrowmq.spi.storage.engine.AssembledStorage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Assembles the components of an open store, and closes them in the right order. */
final class RocksDbRuntime implements AutoCloseable {

  static final Logger LOG = LoggerFactory.getLogger(RocksDbRuntime.class);

  static final String DATABASE = "db";

  private static final String MARK = "durable-mark";

  private static final long POLL_INTERVAL_MS = 500;

  private final AtomicBoolean closed = new AtomicBoolean();
  private final OpenedResources openedResources;
  private final GroupCommitter committer;
  private final RocksDbBatchSubmitter rocksDbBatchSubmitter;
  private final AssembledStorage.Parts parts;
  private final BackgroundScheduler scheduler = new BackgroundScheduler("rocksdb", 5);

  private RocksDbRuntime(
      OpenedResources openedResources,
      StorageSettings settings,
      StorageContext context,
      RocksDbOptions options) {
    this.openedResources = openedResources;
    RocksDbDatabase database = openedResources.database();
    RocksDbClock clock = new RocksDbClock(context.time());
    RocksDbDiskPressure pressure = openedResources.pressure();
    RocksDbAdmissionControl admission = openedResources.admission();
    MutationApplier mutationApplier =
        new MutationApplier(database, openedResources.sink(), clock, options);
    AppendListeners listeners = new AppendListeners();
    committer = new GroupCommitter(mutationApplier, admission, listeners, options);
    rocksDbBatchSubmitter = new RocksDbBatchSubmitter(committer, admission, settings.durability());
    RocksDbLog log = new RocksDbLog(database, new QueueReader(database), listeners);
    Tables tables = database.tables();
    BucketRetention retention =
        new BucketRetention(
            database,
            committer,
            mutationApplier,
            new RetentionClock(
                context.time(), clock.lastMs(), tables, rocksDbBatchSubmitter::write),
            pressure,
            new BucketRetention.Limits(settings.retention(), settings.decisionRetention()));
    RocksDbMaintenance maintenance =
        new RocksDbMaintenance(
            database, committer, rocksDbBatchSubmitter, admission, pressure, retention);
    parts =
        new AssembledStorage.Parts(
            log,
            new RocksDbEscrow(database, clock),
            tables,
            new RocksDbIndex(database, log),
            maintenance,
            new RocksDbSnapshots(database, pressure));
    committer.start();
    HoldIndexCompaction compaction =
        new HoldIndexCompaction(database, mutationApplier.holdWriter());
    scheduler.repeat(
        "checking the disk",
        POLL_INTERVAL_MS,
        () -> {
          openedResources.sink().syncWritten();
          pressure.sample();
        });
    scheduler.repeat("compacting", POLL_INTERVAL_MS, compaction::runIfDue);
    scheduleRetention(maintenance, options.retentionIntervalMs(), settings.retention());
  }

  private void scheduleRetention(
      RocksDbMaintenance maintenance, long intervalMs, RetentionPolicy policy) {
    scheduler.repeat("the retention run", intervalMs, maintenance::retainQuietly);
    if (intervalMs == 0 || !policy.hasSizeLimit()) {
      return;
    }
    long maxBytes = policy.maxBytes();
    scheduler.repeat(
        "checking the size limit",
        SizeRetentionTrigger.POLL_INTERVAL_MS,
        new SizeRetentionTrigger(
            maxBytes, maintenance.retention()::totalBytes, maintenance::retainQuietly));
    scheduler.repeat(
        "freeing the space of deleted rows",
        DeletedRowCompaction.POLL_INTERVAL_MS,
        database().deletedRowCompaction(maxBytes, maintenance.pressure()));
  }

  /**
   * The resources that all other components use, and that must be closed if a later step of opening
   * fails.
   */
  private record OpenedResources(
      DirectoryLock lock,
      RocksDbDatabase database,
      SyncedSequenceMark mark,
      SyncTrackingSink sink,
      RocksDbAdmissionControl admission,
      RocksDbDiskPressure pressure) {
    void close() throws IOException {
      try (lock;
          mark) {
        database.close();
      }
    }
  }

  static RocksDbRuntime open(
      StorageSettings settings, StorageContext context, UnaryOperator<GroupSink> sinkDecorator) {
    RocksDbOptions options = RocksDbOptions.of(settings);
    Path directory = settings.directory();
    try {
      Files.createDirectories(directory);
      StoreFormat.check(directory);
      RocksDbDiskPressure pressure =
          new RocksDbDiskPressure(context.disk(), directory, options.disk());
      pressure.sample();
      OpenedResources openedResources = locked(directory, options, pressure, sinkDecorator);
      try {
        openedResources.mark().check(openedResources.database().sequence());
        return new RocksDbRuntime(openedResources, settings, context, options);
      } catch (IOException | RuntimeException e) {
        openedResources.close();
        throw e;
      }
    } catch (IOException e) {
      throw StorageException.fatal(
          "cannot open the store in " + directory + ": " + e,
          "Check that the directory exists, is writable and has free space.",
          e);
    }
  }

  private static OpenedResources locked(
      Path directory,
      RocksDbOptions options,
      RocksDbDiskPressure pressure,
      UnaryOperator<GroupSink> sinkDecorator)
      throws IOException {
    DirectoryLock lock = DirectoryLock.take(directory);
    try {
      return open(lock, directory, options, pressure, sinkDecorator);
    } catch (IOException | RuntimeException e) {
      lock.close();
      throw e;
    }
  }

  private static OpenedResources open(
      DirectoryLock lock,
      Path directory,
      RocksDbOptions options,
      RocksDbDiskPressure pressure,
      UnaryOperator<GroupSink> sinkDecorator)
      throws IOException {
    Path files = directory.resolve(DATABASE);
    new RecycledRecordRepair(files).repair();
    RocksDbDatabase database = RocksDbDatabase.open(files, options);
    try {
      SyncedSequenceMark mark = SyncedSequenceMark.open(directory.resolve(MARK));
      RocksDbAdmissionControl admission = new RocksDbAdmissionControl(pressure);
      SyncTrackingSink sink =
          new SyncTrackingSink(sinkDecorator.apply(database), database, mark, admission::fail);
      return new OpenedResources(lock, database, mark, sink, admission, pressure);
    } catch (IOException | RuntimeException e) {
      database.close();
      throw e;
    }
  }

  RocksDbDatabase database() {
    return openedResources.database();
  }

  RocksDbBatchSubmitter rocksDbBatchSubmitter() {
    return rocksDbBatchSubmitter;
  }

  AssembledStorage.Parts parts() {
    return parts;
  }

  /** Finishes the accepted batches, then releases all resources. Idempotent. */
  @Override
  public void close() {
    if (!closed.compareAndSet(false, true)) {
      return;
    }
    openedResources.admission().close();
    scheduler.close();
    committer.close();
    try {
      openedResources.close();
    } catch (IOException e) {
      LOG.warn("closing the store's files failed", e);
    }
  }
}

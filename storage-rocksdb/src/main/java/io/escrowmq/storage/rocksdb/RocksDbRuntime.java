package io.escrowmq.storage.rocksdb;

import io.escrowmq.rocksdb.files.BackgroundScheduler;
import io.escrowmq.rocksdb.files.RecycledRecordRepair;
import io.escrowmq.spi.storage.DirectoryLock;
import io.escrowmq.spi.storage.RetentionClock;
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
  private final GroupCommitter groupCommitter;
  private final RocksDbBatchSubmitter rocksDbBatchSubmitter;
  private final AssembledStorage.Parts parts;
  private final BackgroundScheduler scheduler = new BackgroundScheduler("rocksdb", 3);

  private RocksDbRuntime(
      OpenedResources openedResources,
      StorageSettings settings,
      StorageContext context,
      RocksDbOptions options) {
    this.openedResources = openedResources;
    RocksDbDatabase rocksDbDatabase = openedResources.rocksDbDatabase();
    RocksDbClock clock = new RocksDbClock(context.time());
    RocksDbDiskPressure pressure = openedResources.pressure();
    RocksDbAdmissionControl admission = openedResources.admission();
    MutationApplier mutationApplier =
        new MutationApplier(rocksDbDatabase, openedResources.sink(), clock, options);
    AppendListeners listeners = new AppendListeners();
    groupCommitter = new GroupCommitter(mutationApplier, admission, listeners, options);
    rocksDbBatchSubmitter =
        new RocksDbBatchSubmitter(groupCommitter, admission, settings.durability());
    RocksDbLog log = new RocksDbLog(rocksDbDatabase, new QueueReader(rocksDbDatabase), listeners);
    Tables tables = rocksDbDatabase.tables();
    BucketRetention bucketRetention =
        new BucketRetention(
            rocksDbDatabase,
            groupCommitter,
            mutationApplier,
            new RetentionClock(
                context.time(), clock.lastMs(), tables, rocksDbBatchSubmitter::write),
            pressure,
            new BucketRetention.Limits(settings.retention(), settings.decisionRetention()));
    RocksDbMaintenance maintenance =
        new RocksDbMaintenance(
            rocksDbDatabase,
            groupCommitter,
            rocksDbBatchSubmitter,
            admission,
            pressure,
            bucketRetention);
    parts =
        new AssembledStorage.Parts(
            log,
            new RocksDbEscrow(rocksDbDatabase, clock),
            tables,
            new RocksDbIndex(rocksDbDatabase, log),
            maintenance,
            new RocksDbSnapshots(rocksDbDatabase, pressure));
    groupCommitter.start();
    HoldIndexCompaction holdIndexCompaction =
        new HoldIndexCompaction(rocksDbDatabase, mutationApplier.holdWriter());
    scheduler.repeat(
        "checking the disk",
        POLL_INTERVAL_MS,
        () -> {
          openedResources.sink().syncWritten();
          pressure.sample();
        });
    scheduler.repeat("compacting", POLL_INTERVAL_MS, holdIndexCompaction::runIfDue);
    scheduler.repeat(
        "the retention run", options.retentionIntervalMs(), maintenance::retainQuietly);
  }

  /**
   * The resources that all other components use, and that must be closed if a later step of opening
   * fails.
   */
  private record OpenedResources(
      DirectoryLock lock,
      RocksDbDatabase rocksDbDatabase,
      SyncedSequenceMark mark,
      SyncTrackingSink sink,
      RocksDbAdmissionControl admission,
      RocksDbDiskPressure pressure) {
    void close() throws IOException {
      try (lock;
          mark) {
        rocksDbDatabase.close();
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
        openedResources.mark().check(openedResources.rocksDbDatabase().sequence());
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
    RocksDbDatabase rocksDbDatabase = RocksDbDatabase.open(files, options);
    try {
      SyncedSequenceMark mark = SyncedSequenceMark.open(directory.resolve(MARK));
      RocksDbAdmissionControl admission = new RocksDbAdmissionControl(pressure);
      SyncTrackingSink sink =
          new SyncTrackingSink(
              sinkDecorator.apply(rocksDbDatabase), rocksDbDatabase, mark, admission::fail);
      return new OpenedResources(lock, rocksDbDatabase, mark, sink, admission, pressure);
    } catch (IOException | RuntimeException e) {
      rocksDbDatabase.close();
      throw e;
    }
  }

  RocksDbDatabase rocksDbDatabase() {
    return openedResources.rocksDbDatabase();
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
    groupCommitter.close();
    try {
      openedResources.close();
    } catch (IOException e) {
      LOG.warn("closing the store's files failed", e);
    }
  }
}

package io.escrowmq.storage.rocksdb;

import io.escrowmq.rocksdb.files.EndlessRecords;
import io.escrowmq.rocksdb.files.StoreChores;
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

/**
 * Assembles the components of an open store, and closes them in the right order.
 */
final class Engine implements AutoCloseable {

  static final Logger LOG = LoggerFactory.getLogger(Engine.class);

  static final String DATABASE = "db";

  private static final String MARK = "durable-mark";

  private static final long WATCH_MS = 500;

  private final AtomicBoolean closed = new AtomicBoolean();
  private final Opened opened;
  private final Committer committer;
  private final Intake intake;
  private final AssembledStorage.Parts parts;
  private final StoreChores chores = new StoreChores("rocksdb", 3);

  private Engine(
      Opened opened, StorageSettings settings, StorageContext context, RocksDbOptions options) {
    this.opened = opened;
    Database database = opened.database();
    StoreClock clock = new StoreClock(context.time());
    DiskPressure pressure = opened.pressure();
    AdmissionControl admission = opened.admission();
    Changes changes = new Changes(database, opened.sink(), clock, options);
    AppendListeners listeners = new AppendListeners();
    committer = new Committer(changes, admission, listeners, options);
    intake = new Intake(committer, admission, settings.durability());
    RocksDbLog log = new RocksDbLog(database, new QueueReader(database), listeners);
    Tables tables = database.tables();
    Retention retention =
        new Retention(
            database,
            committer,
            changes,
            new RetentionClock(context.time(), clock.lastMs(), tables, intake::write),
            pressure,
            new Retention.Limits(settings.retention(), settings.decisionRetention()));
    RocksDbMaintenance maintenance =
        new RocksDbMaintenance(database, committer, intake, admission, pressure, retention);
    parts =
        new AssembledStorage.Parts(
            log,
            new RocksDbEscrow(database, clock),
            tables,
            new RocksDbIndex(database, log),
            maintenance,
            new RocksDbSnapshots(database, pressure));
    committer.start();
    Compaction compaction = new Compaction(database, changes.holds());
    chores.repeat(
        "watching the disk",
        WATCH_MS,
        () -> {
          opened.sink().syncWritten();
          pressure.look();
        });
    chores.repeat("compacting", WATCH_MS, compaction::runIfDue);
    chores.repeat("the retention", options.retentionIntervalMs(), maintenance::retainQuietly);
  }

  /**
   * The resources that all other components use, and that must be closed if a later step of opening fails.
   */
  private record Opened(
      DirectoryLock lock,
      Database database,
      DurableMark mark,
      MarkingSink sink,
      AdmissionControl admission,
      DiskPressure pressure) {
    void close() throws IOException {
      try (lock;
          mark) {
        database.close();
      }
    }
  }

  static Engine open(
      StorageSettings settings, StorageContext context, UnaryOperator<GroupSink> detour) {
    RocksDbOptions options = RocksDbOptions.of(settings);
    Path directory = settings.directory();
    try {
      Files.createDirectories(directory);
      StoreFormat.check(directory);
      DiskPressure pressure = new DiskPressure(context.disk(), directory, options.disk());
      pressure.look();
      Opened opened = locked(directory, options, pressure, detour);
      try {
        opened.mark().check(opened.database().sequence());
        return new Engine(opened, settings, context, options);
      } catch (IOException | RuntimeException e) {
        opened.close();
        throw e;
      }
    } catch (IOException e) {
      throw StorageException.fatal(
          "cannot open the store in " + directory + ": " + e,
          "Check that the directory exists, is writable and has room.",
          e);
    }
  }

  private static Opened locked(
      Path directory,
      RocksDbOptions options,
      DiskPressure pressure,
      UnaryOperator<GroupSink> detour)
      throws IOException {
    DirectoryLock lock = DirectoryLock.take(directory);
    try {
      return open(lock, directory, options, pressure, detour);
    } catch (IOException | RuntimeException e) {
      lock.close();
      throw e;
    }
  }

  private static Opened open(
      DirectoryLock lock,
      Path directory,
      RocksDbOptions options,
      DiskPressure pressure,
      UnaryOperator<GroupSink> detour)
      throws IOException {
    Path files = directory.resolve(DATABASE);
    new EndlessRecords(files).defuse();
    Database database = Database.open(files, options);
    try {
      DurableMark mark = DurableMark.open(directory.resolve(MARK));
      AdmissionControl admission = new AdmissionControl(pressure);
      MarkingSink sink = new MarkingSink(detour.apply(database), database, mark, admission::fail);
      return new Opened(lock, database, mark, sink, admission, pressure);
    } catch (IOException | RuntimeException e) {
      database.close();
      throw e;
    }
  }

  Database database() {
    return opened.database();
  }

  Intake intake() {
    return intake;
  }

  AssembledStorage.Parts parts() {
    return parts;
  }

  /**
   * Finishes the accepted batches, then releases all resources. Idempotent.
   */
  @Override
  public void close() {
    if (!closed.compareAndSet(false, true)) {
      return;
    }
    opened.admission().close();
    chores.close();
    committer.close();
    try {
      opened.close();
    } catch (IOException e) {
      LOG.warn("closing files of the store failed", e);
    }
  }
}

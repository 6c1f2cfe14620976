package io.escrowmq.storage.commitlog;

import io.escrowmq.rocksdb.files.StoreChores;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.engine.AppendListeners;
import io.escrowmq.spi.storage.engine.AssembledStorage;
import io.escrowmq.spi.storage.engine.Signal;
import io.escrowmq.storage.commitlog.log.LogDevice;
import io.escrowmq.storage.commitlog.log.LogKind;
import io.escrowmq.storage.commitlog.log.LogOutput;
import io.escrowmq.storage.commitlog.log.LogTail;
import io.escrowmq.storage.commitlog.log.LogWriter;
import io.escrowmq.storage.commitlog.log.RecordReader;
import io.escrowmq.storage.commitlog.log.Ring;
import io.escrowmq.storage.commitlog.views.Views;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Assembles the components of an open store, and closes them in the right order.
 */
final class Engine implements AutoCloseable {

  private final Resources opened = new Resources();
  private final AtomicBoolean closed = new AtomicBoolean();
  private final RecoveredLog files;
  private final RecordReader records;
  private final Ring<Submission> ring;
  private final AdmissionControl admission;
  private final EngineThread thread;
  private final Intake intake;
  private final CommitLogReader log;
  private final CommitLogMaintenance maintenance;
  private final CommitLogSnapshots snapshots;
  private final StoreChores chores = new StoreChores("commitlog", 2);

  /**
   * Distinguishes the engine of a single node from that of a replica: the kind of log, and the output that receives the frames.
   */
  record Kind(LogKind log, OutputFactory outputs) {

    /**
     * A single node, which writes its own log.
     */
    static final Kind SINGLE =
        new Kind(
            LogKind.SINGLE,
            (ring, device, groupBytes, wake) -> {
              LogWriter writer = new LogWriter(ring, device, groupBytes, wake);
              writer.start();
              return writer;
            });

    Durability durability(StorageSettings settings) {
      return log == LogKind.REPLICATED ? Durability.REPLICATED : settings.durability();
    }
  }

  private Engine(StorageSettings settings, StorageContext context, Kind kind) throws IOException {
    Signal signal = new Signal();
    try {
      files = RecoveredLog.open(settings, context, kind, signal, opened);
      CommitLogOptions options = files.options();
      records = new RecordReader(files.segments());
      ring = new Ring<>(options.ringBytes(), Submission.PADDING);
      LogDevice device = new LogDevice(files.mark(), files.end().end(), signal::raise);
      LogOutput output =
          opened.add(kind.outputs().open(ring, device, options.groupBytes(), signal::raise));
      AppendListeners listeners = new AppendListeners();
      admission = new AdmissionControl(files.pressure(), output);
      Sequencer sequencer = sequencer(context.time(), output, listeners);
      thread = new EngineThread(files, sequencer, device, admission, context.time(), signal);
      intake = new Intake(ring, signal, output, admission, kind.durability(settings));
      log = new CommitLogReader(files.views().queues(), records, listeners, admission);
      Retention retention = retention(settings, context, output);
      maintenance = new CommitLogMaintenance(files, thread, ring, admission, retention);
      snapshots = new CommitLogSnapshots(files, thread, maintenance);
      thread.start();
      chores.repeat(
          "watching the disk",
          DiskWatch.PAUSE_MS,
          new DiskWatch(device, files.pressure(), files.views()));
      chores.repeat("the retention", options.retentionIntervalMs(), maintenance::retainQuietly);
    } catch (IOException | RuntimeException | Error e) {
      opened.close();
      throw e;
    }
  }

  static Engine open(StorageSettings settings, StorageContext context, Kind kind) {
    try {
      return new Engine(settings, context, kind);
    } catch (IOException e) {
      throw StorageException.fatal(
          "cannot open the store in " + settings.directory() + ": " + e,
          "Check that the directory exists, is writable and has room.",
          e);
    }
  }

  RecoveredLog files() {
    return files;
  }

  EngineThread thread() {
    return thread;
  }

  AdmissionControl admission() {
    return admission;
  }

  Intake intake() {
    return intake;
  }

  AssembledStorage.Parts parts() {
    Views views = files.views();
    return new AssembledStorage.Parts(
        log,
        new CommitLogEscrow(views.holds(), records, admission),
        views.tables(),
        new CommitLogIndex(views.keys(), log, records),
        maintenance,
        snapshots);
  }

  CommitLogSnapshots snapshots() {
    return snapshots;
  }

  @Override
  public void close() {
    if (!closed.compareAndSet(false, true)) {
      return;
    }
    chores.close();
    ring.stopClaims();
    thread.close();
    admission.close();
    opened.close();
  }

  private Sequencer sequencer(TimeSource time, LogOutput output, AppendListeners listeners) {
    long end = files.end().end();
    return new Sequencer(
        files,
        ring,
        new LogTail(files.segments(), files.supply(), end, files.options().segmentBytes()),
        new Committer(output, files.views(), files.rules(), listeners, end),
        admission,
        time);
  }

  private Retention retention(StorageSettings settings, StorageContext context, LogOutput output) {
    Views views = files.views();
    LocalForgetting local = new LocalForgetting(files.segments(), views.expiry(), thread);
    Forgetting forgetting =
        files.segments().kind() == LogKind.REPLICATED
            ? new AgreedForgetting(views, thread, intake, output, local)
            : local;
    RetentionClock clock =
        new RetentionClock(
            context.time(), files.end().storeTimeMs(), views.tables(), intake::write);
    return new Retention(files, thread.committer(), intake, clock, forgetting, settings);
  }
}

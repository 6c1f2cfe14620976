package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.storage.commitlog.log.FrameReader;
import io.escrowmq.storage.commitlog.log.LogDevice;
import io.escrowmq.storage.commitlog.log.LogFrame;
import io.escrowmq.storage.commitlog.log.LogKind;
import io.escrowmq.storage.commitlog.log.LogSegments;
import io.escrowmq.storage.commitlog.log.LogTail;
import io.escrowmq.storage.commitlog.log.ReplicaLog;
import io.escrowmq.storage.commitlog.views.LogViews;
import io.escrowmq.storage.commitlog.views.ViewStore;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The engine of one member of a replicated store. Unlike the engine of a single node, it can apply
 * frames from the leader, and can drop batches that it sequenced as the leader but that were never
 * committed. Methods marked "engine thread only" must run within {@link #call} or {@link #post}.
 */
public final class ReplicaEngine implements AutoCloseable {

  /**
   * The amount of unsynced data at which a write waits for a sync. A background task normally syncs
   * long before this limit is reached.
   */
  private static final long MAX_UNSYNCED_BYTES = 32L << 20;

  private static final long CHECKPOINT_POLL_NANOS = 2_000_000;

  private final CommitLogRuntime runtime;
  private final CommitLogStorage storage;
  private final ReplicaLog log;
  private final FrameReplayer frameReplayer;
  private final long segmentBytes;

  private ReplicaEngine(StorageSettings settings, StorageContext context, OutputFactory outputs) {
    this.runtime =
        CommitLogRuntime.open(
            settings, context, new CommitLogRuntime.EngineKind(LogKind.REPLICATED, outputs));
    this.storage = new CommitLogStorage(runtime, context);
    this.segmentBytes = runtime.files().options().segmentBytes();
    RecoveredLog files = runtime.files();
    this.log =
        new ReplicaLog(
            files.segments(),
            files.preallocator(),
            runtime.thread().device(),
            segmentBytes,
            MAX_UNSYNCED_BYTES);
    this.frameReplayer = new FrameReplayer(files.views(), files.rules(), files.end().storeTimeMs());
  }

  /** Opens a member's directory and replays its log. Fails in the same ways as opening a store. */
  public static ReplicaEngine open(
      StorageSettings settings, StorageContext context, OutputFactory outputs) {
    return new ReplicaEngine(settings, context, outputs);
  }

  /**
   * Returns the log to which replicated frames are written. Only one thread may use the log, and
   * not the engine thread.
   */
  public ReplicaLog log() {
    return log;
  }

  public LogSegments segments() {
    return runtime.files().segments();
  }

  /** Returns a reader that serves the log to other members. */
  public FrameReader frames() {
    return new FrameReader(segments());
  }

  /** Returns the checkpoint from which the engine recovered when it was opened. */
  public LogViews.Checkpoint opened() {
    return runtime.files().views().lastCheckpoint();
  }

  /** Returns the log position up to which the views are up to date. */
  public long applied() {
    return runtime.thread().committer().applied();
  }

  /** Like {@link #applied}, but includes the beginning of a segment that has no frame yet. */
  public long visibleEnd() {
    return Math.max(applied(), runtime.thread().committer().appliedEntry().end());
  }

  /**
   * Returns the local store, without any leadership check on reads. The caller must not close it.
   */
  public Storage storage() {
    return storage;
  }

  /**
   * Writes a batch, which is rejected unless this member leads in the given epoch; 0 means any
   * epoch.
   */
  public CompletionStage<WriteReceipt> write(WriteBatch batch, long epoch) {
    return runtime.batchSubmitter().write(batch, epoch);
  }

  public Snapshots.OfFiles snapshots() {
    return runtime.snapshots();
  }

  /**
   * Returns the reason why this member would reject messages for lack of space, if any. Does not
   * block.
   */
  public Optional<StorageException> spaceRejection() {
    return runtime.admission().spaceRejection();
  }

  /** Runs an action on the engine thread and waits for its result. */
  public <T> T call(Supplier<T> action) {
    return runtime.thread().call(action);
  }

  /** Runs an action asynchronously on the engine thread. */
  public void post(Runnable action) {
    runtime.thread().post(action);
  }

  /** Fails the log permanently, so that nothing more can be written. */
  public void fail(Throwable cause) {
    runtime.thread().device().fail(cause);
  }

  public long unsyncedBytes() {
    LogDevice device = runtime.thread().device();
    return device.written() - device.durable();
  }

  /** Syncs the written data every half second instead of every five seconds. */
  public void syncFrequently() {
    runtime.diskMonitor().syncAtEveryPoll();
  }

  /** Syncs the written data. Returns false if the log has failed. */
  public boolean sync() {
    LogDevice device = runtime.thread().device();
    device.force();
    return device.failure().isEmpty();
  }

  /**
   * Applies the batches that this member sequenced as the leader and that are now committed, and
   * completes their receipts. Engine thread only.
   */
  public void commit(LogViews.AppliedEntry entry) {
    BatchCommitter committer = runtime.thread().committer();
    while (committer.commitReady()) {
      // Each call commits at most one round of batches.
    }
    committer.recordAppliedEntry(entry);
  }

  /**
   * Applies frames that another member wrote as the leader. No batch that this member sequenced may
   * be pending. Engine thread only.
   *
   * @param end the log position after the frames
   * @throws StorageException.Corrupt if the frames are inconsistent with the local state
   */
  public void replay(List<LogFrame> frames, long end, LogViews.AppliedEntry entry) {
    frames.forEach(frameReplayer::frame);
    BatchCommitter committer = runtime.thread().committer();
    committer.replayed(end, frameReplayer.publish());
    committer.recordAppliedEntry(entry);
    runtime.thread().sequencer().advanceStoreTime(frameReplayer.storeTimeMs());
  }

  /**
   * Fails this member's own pending batches that end after the log position; they will never take
   * effect. Engine thread only.
   */
  public void dropAfter(long position, StorageException cause) {
    runtime.thread().committer().dropAfter(position, cause);
  }

  /** Fails the receipts of the pending batches, whose outcome is unknown. Engine thread only. */
  public void failWithUnknownOutcome(StorageException cause) {
    runtime.thread().committer().failWithUnknownOutcome(cause);
  }

  /**
   * Forgets the offsets and outcomes assigned to batches that never reached the views, and places
   * the next frame at the end of the log. No batch may be pending. Engine thread only.
   */
  public void resetToApplied() {
    RecoveredLog files = runtime.files();
    runtime
        .thread()
        .sequencer()
        .resetToApplied(
            new LogTail(files.segments(), files.preallocator(), log.end(), segmentBytes),
            files.segments().storeId());
  }

  /**
   * Writes a checkpoint and waits for its files, without blocking other operations. Thread-safe.
   *
   * @return the last replicated entry in the checkpoint
   * @throws StorageException if the checkpoint cannot be written
   */
  public LogViews.AppliedEntry checkpoint() {
    EngineThread thread = runtime.thread();
    ViewStore views = runtime.files().views().store();
    long errors = views.backgroundErrors();
    Optional<LogViews.AppliedEntry> begun = Optional.empty();
    while (begun.isEmpty()) {
      begun =
          thread.call(() ->
              thread.beginCheckpoint()
                  ? Optional.of(thread.committer().appliedEntry())
                  : Optional.empty());
      pause();
    }
    while (views.isFlushing()) {
      if (views.backgroundErrors() != errors) {
        throw new StorageException.Full("the files of a checkpoint could not be written");
      }
      pause();
    }
    return begun.get();
  }

  private void pause() {
    TimeSource.system().sleep(Duration.ofNanos(CHECKPOINT_POLL_NANOS));
  }

  @Override
  public void close() {
    try (ReplicaLog _ = log) {
      runtime.close();
    }
  }
}

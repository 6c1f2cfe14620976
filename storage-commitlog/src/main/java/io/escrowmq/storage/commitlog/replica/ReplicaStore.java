package io.escrowmq.storage.commitlog.replica;

import io.escrowmq.rocksdb.files.BackgroundScheduler;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.StoreReads;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.commitlog.ReplicaEngine;
import io.escrowmq.storage.commitlog.log.LogFrame;
import io.escrowmq.storage.commitlog.log.LogSegments;
import io.escrowmq.storage.commitlog.log.ReplicaLog;
import io.escrowmq.storage.commitlog.views.LogViews;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One member's copy of a replicated commitlog. Every member applies the committed entries; the
 * leader also accepts writes and determines their outcomes.
 *
 * <p>{@link #apply}, {@link #lead}, {@link #follow}, {@link #load} and {@link #loaded} are called
 * by the state machine: one thread at a time, in the order of the consensus log. All other methods
 * are thread-safe. Every method may block for I/O, unless it says otherwise.
 *
 * <p>After a {@link StorageException} of kind FATAL, this object is unusable. Close it and reopen
 * the directory, which truncates incomplete writes; the entries since the last checkpoint are then
 * applied again.
 */
public final class ReplicaStore implements AutoCloseable {

  /** The maximum number of chunks that a leader has proposed without a result. */
  public static final int MAX_IN_FLIGHT = 2;

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaStore.class);

  /** A position before the start of the log, so that all pending batches end after it. */
  private static final long NOTHING = -1;

  private static final long OUTCOME_TIMEOUT_NANOS = 2_500_000_000L;
  private static final long OUTCOME_POLL_INTERVAL_MS = 100;

  private final ReplicaEngine engine;
  private final ReplicatingOutput output;
  private final TimeSource time;
  private final BackgroundScheduler scheduler = new BackgroundScheduler("commitlog-replica", 2);
  private final ReplicaSyncScheduler syncs;
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile ReplicaCheckpoint checkpoint;

  /** The last applied entry, and the end of the log after that entry. */
  private LogViews.AppliedEntry last;

  /**
   * When this member last stepped down as leader; the timeout for its pending writes counts from
   * then. Meaningful only while {@link #awaitsOutcomes} is true. Confined to the engine thread.
   */
  private long steppedDownNanos;

  /** Whether writes of the ended leadership may be pending. Confined to the engine thread. */
  private boolean awaitsOutcomes;

  private ReplicaStore(StorageSettings settings, StorageContext context) {
    ReplicatingOutput[] made = new ReplicatingOutput[1];
    this.engine =
        ReplicaEngine.open(
            settings,
            context,
            (frameRingBuffer, device, groupBytes, wake) ->
                made[0] = new ReplicatingOutput(frameRingBuffer, device, groupBytes));
    this.output = made[0];
    this.time = context.time();
    LogViews.Checkpoint opened = engine.opened();
    this.last = opened.appliedEntry();
    this.checkpoint = checkpointAt(last);
    this.syncs = new ReplicaSyncScheduler(engine, scheduler);
  }

  /**
   * Opens a member's directory, creating an empty one if needed, and replays its log. The
   * durability in the settings is ignored: a write completes when it is committed and applied
   * locally.
   *
   * @throws StorageException.Corrupt if synced data is damaged or missing; the directory must then
   *     be emptied and refilled from another member
   * @throws StorageException.Unavailable if the directory cannot be read or is in use
   */
  public static ReplicaStore open(StorageSettings settings, StorageContext context) {
    return new ReplicaStore(settings, context);
  }

  /**
   * Opens a member's directory read-only, outside any consensus group. This also works for the
   * store of a single node that is to become a member. Writes are rejected. Closing the result
   * closes the files.
   *
   * @throws StorageException as {@link #open} does
   */
  public static Storage openToRead(StorageSettings settings, StorageContext context) {
    return ReplicaEngine.open(
            settings,
            context,
            (frameRingBuffer, device, groupBytes, _) ->
                new ReplicatingOutput(frameRingBuffer, device, groupBytes))
        .storage();
  }

  /** Syncs every half second, for a store that may have to continue without its consensus log. */
  public void syncFrequently() {
    engine.syncFrequently();
  }

  /** Returns the last durable checkpoint; {@link EntryId#NONE} and 0 for an empty store. */
  public ReplicaCheckpoint lastCheckpoint() {
    return checkpoint;
  }

  /** Returns the log position after this member's last frame. Does not block. */
  public long end() {
    return engine.log().end();
  }

  /** Returns the position up to which reads see all writes, which trails the end. Cheap. */
  public long visibleEnd() {
    return engine.visibleEnd();
  }

  /** Returns the failure after which this store must be reopened, if any. Does not block. */
  public Optional<StorageException> failure() {
    return output.failure();
  }

  /**
   * Returns the reason why this member rejects messages for lack of space, or would as the leader.
   * Does not block.
   */
  public Optional<StorageException> full() {
    return engine.spaceRejection();
  }

  /** Returns the first log position that this member has. Does not block. */
  public long first() {
    return engine.segments().firstPosition();
  }

  /**
   * Applies a committed entry. The chunk takes effect if it was created in the entry's own epoch
   * and starts where the previous entries ended; every member skips any other chunk. Frames that
   * the log already has from before a restart are not written again. Entries up to that of the last
   * checkpoint are skipped. Returns when the frames are written (not synced) and visible to reads;
   * frames that this member created as the leader become visible just before their writes complete.
   *
   * @return false if the entry was skipped
   * @throws StorageException.Full if there is no space for the chunk's segment; retry with the same
   *     entry when there is
   * @throws StorageException.Corrupt if the chunk belongs to another store, or is inconsistent with
   *     this one
   */
  public boolean apply(EntryId entry, LogChunk chunk) {
    checkNotFailed();
    if (entry.index() <= last.index()) {
      return false;
    }
    if (output.isEndedBy(entry.epoch())) {
      // The entry of another epoch proves that the pending batches can never be committed.
      onEngine(() -> dropPendingBatches(ReplicatingOutput.notLeader()));
    }
    boolean takesEffect = chunk.epoch() == entry.epoch() && chunk.from() == last.end();
    if (takesEffect) {
      last = new LogViews.AppliedEntry(entry.epoch(), entry.index(), add(chunk, entry));
    } else {
      last = new LogViews.AppliedEntry(entry.epoch(), entry.index(), last.end());
      skip(chunk, last);
    }
    return takesEffect;
  }

  /**
   * Makes this member the leader: it accepts writes, and immediately proposes an empty chunk. All
   * entries of earlier epochs must have been applied.
   *
   * @param epoch higher than the epoch of every entry so far
   * @throws StorageException.Corrupt if this member's log does not end where the committed entries
   *     end
   */
  public void lead(long epoch, LogConsensus logConsensus) {
    if (epoch <= last.epoch()) {
      throw new IllegalArgumentException(
          "epoch "
              + epoch
              + " is not higher than "
              + last.epoch()
              + ", the epoch of the last entry");
    }
    if (end() != last.end()) {
      throw new StorageException.Corrupt(
          "the log ends at " + end() + ", but the committed entries end at " + last.end());
    }
    onEngine(() -> {
      stepDown(); // discards the queued frames of a previous epoch
      engine.dropAfter(NOTHING, ReplicatingOutput.notLeader());
      engine.resetToApplied();
      long storeId = engine.segments().storeId();
      output.lead(
          new ReplicatingOutput.Leadership(
              epoch, logConsensus, engine::post, this::onProposalFailed),
          storeId);
    });
  }

  /**
   * Makes this member a follower, which rejects new writes. A write in flight succeeds if its entry
   * commits, and fails if an entry of another epoch arrives first, or after 2.5 s with an unknown
   * outcome. Does nothing if the member was not the leader.
   */
  public void follow() {
    onEngine(this::stepDown);
  }

  /**
   * Syncs the log and persists the views, at least up to the last entry applied before the call.
   * Entries up to the returned one are no longer needed. Reads, writes and {@link #apply} continue
   * meanwhile, so this method is best called on a separate thread.
   *
   * @throws StorageException.Full if the disk has no space for the checkpoint; the store remains
   *     usable
   */
  public ReplicaCheckpoint checkpoint() {
    ReplicaCheckpoint written = checkpointAt(engine.checkpoint());
    checkpoint = written;
    return written;
  }

  /**
   * Reads the log for a member that lacks it: at least one frame, and at most up to {@link #end()}
   * at the time of the call.
   *
   * @param from the {@link #end()} of another member, or the end of a chunk read earlier
   * @param bytes the approximate number of bytes to read
   * @return a chunk of epoch 0, which is empty if the log ends at {@code from}
   * @throws StorageException.Unavailable of kind USER if that part of the log has been deleted
   */
  public LogChunk read(long from, int bytes) {
    return new LogChunkReader(engine.segments(), engine.frames()).read(from, end(), bytes);
  }

  /**
   * Adds a chunk from another member's {@link #read}. The chunk must not start after {@link
   * #end()}; frames that the log already has are not written again.
   *
   * @throws StorageException as {@link #apply} does
   */
  public void load(LogChunk chunk) {
    checkNotFailed();
    if (chunk.from() > end()) {
      throw new IllegalArgumentException(
          "the log chunk begins at " + chunk.from() + ", beyond the end of this log at " + end());
    }
    // The fetched log may contain the pending batches.
    onEngine(() -> dropPendingBatches(ReplicatingOutput.unknownOutcome()));
    List<LogFrame> frames = write(chunk, true);
    onEngine(() -> replay(frames, last));
  }

  /**
   * Records that the log was loaded at least up to the end of another member's checkpoint, so that
   * the entry after that checkpoint is applied next. The effect is not durable until the next local
   * checkpoint; after a restart before then, the call must be repeated.
   */
  public void loaded(ReplicaCheckpoint other) {
    if (other.end() > end()) {
      throw new IllegalArgumentException(
          "the log ends at " + end() + ", before the end of checkpoint " + other);
    }
    EntryId entry = other.entry();
    LogViews.AppliedEntry appliedEntry =
        new LogViews.AppliedEntry(entry.epoch(), entry.index(), other.end());
    onEngine(() -> replay(List.of(), appliedEntry));
    last = appliedEntry;
  }

  /**
   * Returns the store for a broker that serves clients. It accepts writes while this member is the
   * leader, and serves reads only if no other member can have been the leader meanwhile. Each call
   * returns a new view; its {@link Storage#close()} waits for the view's writes and leaves this
   * store open.
   *
   * <p>On a member that is not the leader, writes and reads fail with {@link
   * StorageException.Fenced} and have no effect. A write whose outcome is unknown fails with {@link
   * StorageException.Unavailable}.
   */
  public Storage storage() {
    return storage(ReplicatingOutput.ANY);
  }

  /**
   * Like {@link #storage()}, but bound to one leader epoch. Once that epoch ends, every call is
   * rejected, even if this member becomes the leader again, because the broker's state may be stale
   * by then.
   *
   * @param epoch the leader epoch
   */
  public Storage storage(long epoch) {
    return new LeaderStorage(engine, output, time, epoch);
  }

  /**
   * Returns read access to this member's current state, regardless of leadership; the leader may be
   * ahead.
   */
  public StoreReads reads() {
    return engine.storage();
  }

  /** Returns the snapshots of this member's files, from which another member can start. */
  public Snapshots.OfFiles snapshots() {
    return engine.snapshots();
  }

  /**
   * Completes the writes in flight, with an unknown outcome if their entry has not arrived, writes
   * a checkpoint and closes the files. Idempotent.
   */
  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      scheduler.close();
      engine.post(() -> {
        stepDown();
        engine.failWithUnknownOutcome(ReplicatingOutput.unknownOutcome());
        engine.dropAfter(NOTHING, ReplicatingOutput.unknownOutcome());
      });
      engine.close();
    }
  }

  /**
   * Throws if the log has failed. Nothing may be written after a failure, because recovery would
   * truncate the log at the gap.
   */
  private void checkNotFailed() {
    Optional<StorageException> failure = output.failure();
    if (failure.isPresent()) {
      throw failure.get();
    }
  }

  /** Writes a chunk and applies it to the views. Returns the log position after the chunk. */
  private long add(LogChunk chunk, EntryId entry) {
    LogViews.AppliedEntry appliedEntry =
        new LogViews.AppliedEntry(entry.epoch(), entry.index(), chunk.to());
    boolean own = output.isOwn(chunk);
    List<LogFrame> frames = write(chunk, !own);
    if (own) {
      // Do not wait for the engine thread. The batches' receipts complete only when commitOwn runs,
      // and tasks that are posted later run after commitOwn.
      engine.post(() -> commitOwn(appliedEntry));
    } else {
      onEngine(() -> replay(frames, appliedEntry));
    }
    return chunk.to();
  }

  private void commitOwn(LogViews.AppliedEntry appliedEntry) {
    try {
      output.written(appliedEntry.end(), true);
      engine.commit(appliedEntry);
    } catch (RuntimeException e) {
      engine.fail(e); // the views are in an unknown state
    }
  }

  private void skip(LogChunk chunk, LogViews.AppliedEntry appliedEntry) {
    boolean own = output.isOwn(chunk);
    onEngine(() -> {
      if (own) {
        // An earlier chunk was lost, so this chunk and all following ones start beyond the end of
        // the log.
        output.markLost(chunk);
        onProposalFailed(chunk.epoch());
      }
      engine.commit(appliedEntry);
    });
  }

  /** Applies frames from another member to the views. Engine thread only. */
  private void replay(List<LogFrame> frames, LogViews.AppliedEntry appliedEntry) {
    engine.replay(frames, engine.log().end(), appliedEntry);
    output.written(engine.log().end(), false);
  }

  /**
   * Writes the frames that this member lacks. If {@code decoded} is set, returns the frames that
   * are not yet applied to the views; otherwise an empty list.
   */
  private List<LogFrame> write(LogChunk chunk, boolean decoded) {
    ReplicaLog log = engine.log();
    List<LogFrame> frames = new ArrayList<>();
    try {
      long position = chunk.from();
      for (LogChunk.Step step : chunk.steps()) {
        switch (step) {
          case LogChunk.Segment segment ->
              position = log.begin(chunk.storeId(), segment.base(), segment.capacity());
          case LogChunk.Frames bytes -> {
            if (decoded) {
              frames.addAll(log.decode(bytes.bytes(), position, engine.applied()));
            }
            position = log.write(bytes.bytes(), position, decoded);
          }
        }
      }
    } catch (IOException e) {
      engine.fail(e);
      throw output.failure().orElseThrow();
    }
    syncs.onWritten();
    if (decoded) {
      log.prepareNextSegment();
    }
    return frames;
  }

  /** Fails the batches that this member proposed as the leader, and has not applied. */
  private void dropPendingBatches(StorageException cause) {
    if (output.hasPendingEpoch()) {
      stepDown();
      engine.dropAfter(NOTHING, cause);
      engine.resetToApplied();
      output.clearPendingEpoch();
    }
  }

  private void stepDown() {
    if (output.isLeading()) {
      steppedDownNanos = time.nanos();
      if (!awaitsOutcomes) {
        awaitsOutcomes = true;
        pollOutcomes();
      }
    }
    engine.dropAfter(output.stepDown(), ReplicatingOutput.notLeader());
  }

  private void onProposalFailed(long epoch) {
    // Do not step down if this member's own log has failed: all writes have then already been
    // failed, and reads may continue.
    if (output.failure().isEmpty()) {
      LOG.warn(
          "a proposal of epoch {} may not have been committed: this member steps down as leader",
          epoch);
      stepDown();
    }
  }

  private void pollOutcomes() {
    scheduler.runAfter(OUTCOME_POLL_INTERVAL_MS, () -> engine.post(this::failTimedOutWrites));
  }

  private void failTimedOutWrites() {
    awaitsOutcomes = output.hasPendingEpoch() && !output.isLeading();
    if (awaitsOutcomes) {
      pollOutcomes();
      if (time.nanos() - steppedDownNanos >= OUTCOME_TIMEOUT_NANOS) {
        engine.failWithUnknownOutcome(ReplicatingOutput.unknownOutcome());
      }
    }
  }

  private ReplicaCheckpoint checkpointAt(LogViews.AppliedEntry appliedEntry) {
    EntryId entry = new EntryId(appliedEntry.epoch(), appliedEntry.index());
    LogSegments segments = engine.segments();
    long storeId = end() == 0 ? 0 : segments.storeId();
    return new ReplicaCheckpoint(storeId, entry, appliedEntry.end(), segments.firstPosition());
  }

  /**
   * Runs an action on the engine thread. A failure there leaves the views in an unknown state, and
   * so fails the store.
   */
  private void onEngine(Runnable action) {
    var _ =
        engine.call(() -> {
          try {
            action.run();
            return true;
          } catch (RuntimeException e) {
            engine.fail(e);
            throw e;
          }
        });
  }
}

package io.escrowmq.storage.commitlog.replica;

import io.escrowmq.rocksdb.files.StoreChores;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.StoreReads;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.commitlog.ReplicaEngine;
import io.escrowmq.storage.commitlog.log.AgreedLog;
import io.escrowmq.storage.commitlog.log.Frame;
import io.escrowmq.storage.commitlog.log.Segments;
import io.escrowmq.storage.commitlog.views.Views;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One member's copy of a replicated commitlog. Every member applies the committed entries; the leader also accepts writes and decides them. <p>{@link #apply}, {@link #lead}, {@link #follow}, {@link #load} and {@link #loaded} are called by the state machine: one thread at a time, in the order of the consensus log. All other methods are thread-safe. Every method may block for I/O, unless it says otherwise. <p>After a {@link StorageException} of kind FATAL, this object is unusable. Close it and reopen the directory, which truncates incomplete writes; the entries since the last checkpoint are then applied again.
 */
public final class ReplicaStore implements AutoCloseable {

  /**
   * The maximum number of chunks that a leader has proposed without a result.
   */
  public static final int MOST_UNDER_WAY = 2;

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaStore.class);

  /**
   * A position before every batch.
   */
  private static final long NOTHING = -1;

  private static final long NEWS_NANOS = 2_500_000_000L;
  private static final long NEWS_PAUSE_MS = 100;
  private static final long SYNC_BYTES = 8L << 20;
  private static final long SYNC_PAUSE_MS = 200;

  private final ReplicaEngine engine;
  private final AgreedOutput output;
  private final TimeSource time;
  private final StoreChores chores = new StoreChores("commitlog-replica", 2);
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile ReplicaCheckpoint checkpoint;

  /**
   * The last applied entry, and the end of the log after that entry.
   */
  private Views.Agreed last;

  /**
   * The time at which this member stepped down, while writes of that leadership may be pending. Confined to the engine thread.
   */
  private long leftNanos;

  /**
   * Whether such writes may be pending, so that an idle engine thread need not be woken to check.
   */
  private volatile boolean awaitsNews;

  private ReplicaStore(StorageSettings settings, StorageContext context) {
    AgreedOutput[] made = new AgreedOutput[1];
    this.engine =
        ReplicaEngine.open(
            settings,
            context,
            (ring, device, groupBytes, wake) ->
                made[0] = new AgreedOutput(ring, device, groupBytes));
    this.output = made[0];
    this.time = context.time();
    Views.Checkpoint opened = engine.opened();
    this.last = opened.agreed();
    this.checkpoint = checkpointAt(last);
    chores.repeat("failing writes with an unknown outcome", NEWS_PAUSE_MS, this::answerWithoutNews);
    chores.repeat("syncing the log", SYNC_PAUSE_MS, () -> engine.sync(SYNC_BYTES));
  }

  /**
   * Opens a member's directory, creating an empty one if needed, and replays its log. The durability in the settings is ignored: a write completes when it is committed and applied locally.
   * @throws StorageException.Corrupt if synced data is damaged or missing; the directory must then be emptied and refilled from another member
   * @throws StorageException.Unavailable if the directory cannot be read or is in use
   */
  public static ReplicaStore open(StorageSettings settings, StorageContext context) {
    return new ReplicaStore(settings, context);
  }

  /**
   * Opens a member's directory read-only, outside any consensus group. This also works for the store of a single node that is to become a member. Writes are rejected. Closing the result closes the files.
   * @throws StorageException as {@link #open} does
   */
  public static Storage openToRead(StorageSettings settings, StorageContext context) {
    return ReplicaEngine.open(
            settings,
            context,
            (ring, device, groupBytes, _) -> new AgreedOutput(ring, device, groupBytes))
        .storage();
  }

  /**
   * Returns the last durable checkpoint; {@link EntryId#NONE} and 0 for an empty store.
   */
  public ReplicaCheckpoint lastCheckpoint() {
    return checkpoint;
  }

  /**
   * Returns the log position after this member's last frame. Does not block.
   */
  public long end() {
    return engine.log().end();
  }

  /**
   * Returns the failure after which this store must be reopened, if any. Does not block.
   */
  public Optional<StorageException> failure() {
    return output.failure();
  }

  /**
   * Returns the reason why this member rejects messages for lack of space, or would as the leader. Does not block.
   */
  public Optional<StorageException> full() {
    return engine.full();
  }

  /**
   * Returns the first log position that this member has. Does not block.
   */
  public long first() {
    return engine.segments().firstPosition();
  }

  /**
   * Applies a committed entry. The chunk takes effect if it was decided in the entry's own epoch and starts where the previous entries ended; every member skips any other chunk. Frames that the log already has from before a restart are not written again. Entries up to that of the last checkpoint are skipped. Returns when the frames are written (not synced) and visible to reads.
   * @return false if the entry was skipped
   * @throws StorageException.Full if there is no space for the chunk's segment; retry with the same entry when there is
   * @throws StorageException.Corrupt if the chunk belongs to another store, or is inconsistent with this one
   */
  public boolean apply(EntryId entry, LogPiece piece) {
    checkWorking();
    if (entry.index() <= last.index()) {
      return false;
    }
    if (output.isEndedBy(entry.epoch())) {
      onEngine(this::settle);
    }
    boolean counts = piece.epoch() == entry.epoch() && piece.from() == last.end();
    if (counts) {
      last = new Views.Agreed(entry.epoch(), entry.index(), add(piece, entry));
    } else {
      last = new Views.Agreed(entry.epoch(), entry.index(), last.end());
      skip(piece, last);
    }
    return counts;
  }

  /**
   * Makes this member the leader: it accepts writes, and immediately proposes an empty chunk. All entries of earlier epochs must have been applied.
   * @param epoch higher than the epoch of every entry so far
   * @throws StorageException.Corrupt if this member has frames that came from no entry
   */
  public void lead(long epoch, Agreement agreement) {
    if (epoch <= last.epoch()) {
      throw new IllegalArgumentException(
          "epoch " + epoch + " is not above " + last.epoch() + ", that of the last entry");
    }
    if (end() != last.end()) {
      throw new StorageException.Corrupt(
          "the log ends at " + end() + ", the agreed entries left it at " + last.end());
    }
    onEngine(() -> {
      engine.dropAfter(NOTHING, AgreedOutput.notLeading());
      engine.backToApplied();
      long storeId = engine.segments().storeId();
      output.lead(
          new AgreedOutput.Leadership(epoch, agreement, engine::post, this::notAgreed), storeId);
    });
  }

  /**
   * Makes this member a follower, which rejects new writes. A write in flight completes when its entry or the first entry of another epoch arrives; after 2.5 s it fails with an unknown outcome. Does nothing if the member was not the leader.
   */
  public void follow() {
    onEngine(this::leave);
  }

  /**
   * Syncs the log and persists the views, at least up to the last entry applied before the call. Entries up to the returned one are no longer needed. Reads, writes and {@link #apply} continue meanwhile, so this method is best called on a separate thread.
   * @throws StorageException.Full if the disk has no space for the checkpoint; the store remains usable
   */
  public ReplicaCheckpoint checkpoint() {
    ReplicaCheckpoint written = checkpointAt(engine.checkpoint());
    checkpoint = written;
    return written;
  }

  /**
   * Reads the log for a member that lacks it: at least one frame, and at most up to {@link #end()} at the time of the call.
   * @param from the {@link #end()} of another member, or the end of a chunk read earlier
   * @param bytes the approximate number of bytes to read
   * @return a chunk of epoch 0, which is empty if the log ends at {@code from}
   * @throws StorageException.Unavailable of kind USER if that part of the log has been deleted
   */
  public LogPiece read(long from, int bytes) {
    return new PieceReader(engine.segments(), engine.frames()).read(from, end(), bytes);
  }

  /**
   * Adds a chunk from another member's {@link #read}. The chunk must not start after {@link #end()}; frames that the log already has are not written again.
   * @throws StorageException as {@link #apply} does
   */
  public void load(LogPiece piece) {
    checkWorking();
    if (piece.from() > end()) {
      throw new IllegalArgumentException(
          "the log chunk begins at " + piece.from() + ", this log ends at " + end());
    }
    onEngine(this::settle);
    List<Frame> frames = write(piece, true);
    onEngine(() -> replay(frames, last));
  }

  /**
   * Records that the log was loaded at least up to the end of another member's checkpoint, so that the entry after that checkpoint is applied next. The call must be repeated after a restart, until a local checkpoint has recorded it.
   */
  public void loaded(ReplicaCheckpoint other) {
    if (other.end() > end()) {
      throw new IllegalArgumentException("the log ends at " + end() + ", before " + other);
    }
    EntryId entry = other.entry();
    Views.Agreed agreed = new Views.Agreed(entry.epoch(), entry.index(), other.end());
    onEngine(() -> replay(List.of(), agreed));
    last = agreed;
  }

  /**
   * Returns the store for a broker that serves clients. It accepts writes while this member is the leader, and serves reads only if no other member can have been the leader meanwhile. Each call returns a new view; its {@link Storage#close()} waits for the view's writes and leaves this store open. <p>On a member that is not the leader, writes and reads fail with {@link StorageException.Fenced} and have no effect. A write whose outcome is unknown fails with {@link StorageException.Unavailable}.
   */
  public Storage storage() {
    return storage(AgreedOutput.ANY);
  }

  /**
   * Like {@link #storage()}, but bound to one leader epoch. Once that epoch ends, every call is rejected, even if this member becomes the leader again, because the broker's state may be stale by then.
   * @param epoch the leader epoch
   */
  public Storage storage(long epoch) {
    return new LeaderStorage(engine, output, time, epoch);
  }

  /**
   * Returns reads of this member's current state, regardless of leadership; the leader may be ahead.
   */
  public StoreReads reads() {
    return engine.storage();
  }

  /**
   * Returns the snapshots of this member's files, from which another member can start.
   */
  public Snapshots.OfFiles snapshots() {
    return engine.snapshots();
  }

  /**
   * Completes the writes in flight, with an unknown outcome if their entry has not arrived, writes a checkpoint and closes the files. Idempotent.
   */
  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      chores.close();
      engine.post(() -> {
        leave();
        engine.answerUnknown(withoutNews());
        engine.dropAfter(NOTHING, withoutNews());
      });
      engine.close();
    }
  }

  /**
   * Nothing may be written after a failure, because recovery would truncate the log at the gap.
   */
  private void checkWorking() {
    Optional<StorageException> failure = output.failure();
    if (failure.isPresent()) {
      throw failure.get();
    }
  }

  /**
   * Writes a chunk and applies it to the views. Returns the log position after the chunk.
   */
  private long add(LogPiece piece, EntryId entry) {
    Views.Agreed agreed = new Views.Agreed(entry.epoch(), entry.index(), piece.to());
    boolean own = output.isOwn(piece);
    List<Frame> frames = write(piece, !own);
    onEngine(() -> {
      if (own) {
        output.written(piece.to(), true);
        engine.commit(agreed);
      } else {
        replay(frames, agreed);
      }
    });
    return piece.to();
  }

  private void skip(LogPiece piece, Views.Agreed agreed) {
    boolean own = output.isOwn(piece);
    onEngine(() -> {
      if (own) {
        // An earlier chunk was lost, so this chunk and all following ones start beyond the end of
        // the log.
        output.lose(piece.from());
        notAgreed(piece.epoch());
      }
      engine.commit(agreed);
    });
  }

  /**
   * Applies frames from another member to the views. Engine thread only.
   */
  private void replay(List<Frame> frames, Views.Agreed agreed) {
    engine.replay(frames, engine.log().end(), agreed);
    output.written(engine.log().end(), false);
  }

  /**
   * Writes the frames that this member lacks. If requested, returns the decoded frames that the views lack.
   */
  private List<Frame> write(LogPiece piece, boolean decoded) {
    AgreedLog log = engine.log();
    List<Frame> frames = new ArrayList<>();
    try {
      long position = piece.from();
      for (LogPiece.Step step : piece.steps()) {
        switch (step) {
          case LogPiece.Segment segment ->
              position = log.begin(piece.storeId(), segment.base(), segment.capacity());
          case LogPiece.Frames bytes -> {
            if (decoded) {
              frames.addAll(log.decode(bytes.bytes(), position, engine.applied()));
            }
            position = log.write(bytes.bytes(), position);
          }
        }
      }
    } catch (IOException e) {
      engine.fail(e);
      throw output.failure().orElseThrow();
    }
    if (decoded) {
      log.foresee();
    }
    return frames;
  }

  /**
   * Another member is the leader, so the locally decided batches that have not been committed never will be.
   */
  private void settle() {
    if (output.isUnsettled()) {
      leave();
      engine.dropAfter(NOTHING, AgreedOutput.notLeading());
      engine.backToApplied();
      output.settled();
    }
  }

  private void leave() {
    if (output.isLeading()) {
      leftNanos = time.nanos();
      awaitsNews = true;
    }
    engine.dropAfter(output.leave(), AgreedOutput.notLeading());
  }

  private void notAgreed(long epoch) {
    // If this member's own log has failed, all writes have already been failed, and reads may
    // continue.
    if (output.failure().isEmpty()) {
      LOG.warn("a proposal of epoch {} may not have been committed: this member steps down as leader", epoch);
      leave();
    }
  }

  private void answerWithoutNews() {
    if (awaitsNews) {
      engine.post(() -> {
        if (!output.isUnsettled() || output.isLeading()) {
          awaitsNews = false;
        } else if (time.nanos() - leftNanos >= NEWS_NANOS) {
          engine.answerUnknown(withoutNews());
        }
      });
    }
  }

  private ReplicaCheckpoint checkpointAt(Views.Agreed agreed) {
    EntryId entry = new EntryId(agreed.epoch(), agreed.index());
    Segments segments = engine.segments();
    long storeId = end() == 0 ? 0 : segments.storeId();
    return new ReplicaCheckpoint(storeId, entry, agreed.end(), segments.firstPosition());
  }

  /**
   * Runs an action on the engine thread. A failure there leaves the views in an unknown state, and so fails the store.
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

  private static StorageException withoutNews() {
    return StorageException.retriable(
        "this member lost the leadership before it learned whether the write was committed",
        "Check with the new leader whether the write took effect, or retry it.");
  }
}

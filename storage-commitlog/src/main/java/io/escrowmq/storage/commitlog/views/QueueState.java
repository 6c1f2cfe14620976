package io.escrowmq.storage.commitlog.views;

import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.concurrent.locks.StampedLock;
import org.jspecify.annotations.Nullable;

/**
 * The state of one queue: its bounds, and the index entries of its last, incomplete block.
 *
 * <p>The state exists in three versions: as the sequencer has assigned offsets, as staged once
 * those batches are durable, and as published to readers. Other threads may read only the published
 * version.
 */
public final class QueueState {

  private final QueueId id;
  private final long uid;

  /**
   * Shared by all queues; write-locked while the changes that were staged together are published.
   */
  private final StampedLock publication;

  private volatile long min;
  private volatile long max;
  private volatile @Nullable IndexBlock tail;
  private long decidedMax;
  private long stagedMin;
  private long stagedMax;
  private @Nullable IndexBlock staged;
  private CheckpointState checkpointState = CheckpointState.IN_DATABASE;
  private boolean touched;

  /** The state of the queue's changes relative to the last two checkpoints. */
  private enum CheckpointState {
    /** The queue has changes that are not in the database. */
    DIRTY,
    /**
     * The database has all changes, but the queue was changed or loaded too recently to count as
     * idle.
     */
    IN_DATABASE,
    /** Nothing changed between the last two checkpoints. */
    IDLE
  }

  QueueState(QueueId id, long uid, QueueBounds bounds, StampedLock publication) {
    this.id = id;
    this.uid = uid;
    this.publication = publication;
    this.min = bounds.min();
    this.max = bounds.max();
    this.stagedMin = bounds.min();
    this.stagedMax = bounds.max();
    this.decidedMax = bounds.max();
  }

  public QueueId id() {
    return id;
  }

  /**
   * Returns the number that identifies the queue in keys and records: the log position of the
   * queue's first record.
   */
  public long uid() {
    return uid;
  }

  /**
   * Returns the published bounds. A reader that has seen a batch's effect on one queue also sees
   * its effect on the others.
   */
  public QueueBounds bounds() {
    long stamp = publication.tryOptimisticRead();
    QueueBounds bounds = published();
    if (publication.validate(stamp)) {
      return bounds;
    }
    stamp = publication.readLock();
    try {
      return published();
    } finally {
      publication.unlockRead(stamp);
    }
  }

  private QueueBounds published() {
    long visibleMin = min;
    return new QueueBounds(visibleMin, Math.max(visibleMin, max));
  }

  /** Assigns the next offsets, and returns the first one. Sequencer only. */
  public long takeOffsets(int count) {
    decidedMax += count;
    return decidedMax - count;
  }

  /** Returns whether the queue has had a message or was given a first offset. Sequencer only. */
  public boolean hasBegun() {
    return decidedMax > 0;
  }

  /** Sets the first offset of a queue that has not begun. Sequencer only. */
  public void begin(long firstOffset) {
    decidedMax = firstOffset;
  }

  /** Reverts the offsets that were assigned but not staged. Sequencer only. */
  void resetToApplied() {
    decidedMax = stagedMax;
  }

  long stagedMin() {
    return stagedMin;
  }

  long stagedMax() {
    return stagedMax;
  }

  @Nullable IndexBlock staged() {
    return staged;
  }

  void stageTail(IndexBlock block) {
    staged = block;
  }

  void stageMax(long newMax) {
    stagedMax = newMax;
  }

  /**
   * Raises the staged minimum offset to {@code newMin}, but not above the queue's maximum offset;
   * never lowers the minimum.
   */
  void stageMin(long newMin) {
    stagedMin = Math.max(stagedMin, Math.min(newMin, stagedMax));
  }

  void stageBegin(long firstOffset) {
    stagedMin = firstOffset;
    stagedMax = firstOffset;
  }

  /** Marks the queue as dirty, and returns whether it was clean before. */
  boolean makeDirty() {
    boolean first = checkpointState != CheckpointState.DIRTY;
    checkpointState = CheckpointState.DIRTY;
    return first;
  }

  /**
   * Records that the queue has staged changes that readers cannot see yet, and returns whether it
   * had none before.
   */
  boolean makeTouched() {
    boolean first = !touched;
    touched = true;
    return first;
  }

  void makeClean() {
    checkpointState = CheckpointState.IN_DATABASE;
  }

  /**
   * Returns whether the queue was already marked idle, and marks it idle unless it is dirty. Call
   * once at each checkpoint.
   */
  boolean isIdle() {
    boolean wasIdle = checkpointState == CheckpointState.IDLE;
    checkpointState =
        checkpointState == CheckpointState.DIRTY ? checkpointState : CheckpointState.IDLE;
    return wasIdle;
  }

  /**
   * Returns whether the database has the complete state, and no assigned offset is waiting to be
   * staged.
   */
  boolean isStored() {
    return checkpointState != CheckpointState.DIRTY && !touched && decidedMax == stagedMax;
  }

  /**
   * Makes the staged state visible to readers. The index blocks that were filled since the last
   * call must already be in the database, because only the last block stays in memory.
   */
  void publish() {
    touched = false;
    tail = staged;
    max = stagedMax;
    min = stagedMin;
  }

  /**
   * Returns the published tail block if it covers the offset, or null. The caller must first check
   * that the offset is within {@code bounds()}.
   */
  @Nullable IndexBlock tailWith(long offset) {
    IndexBlock block = tail;
    return block != null && offset >= block.start() ? block : null;
  }
}

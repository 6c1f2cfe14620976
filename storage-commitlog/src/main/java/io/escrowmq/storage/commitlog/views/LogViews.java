package io.escrowmq.storage.commitlog.views;

import io.escrowmq.rocksdb.files.RowKeys;
import io.escrowmq.rocksdb.files.StoredTables;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.engine.HeapScaling;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongUnaryOperator;

/**
 * The views of a store: all queryable state, which is derived from the log. A change is first
 * staged, and becomes visible to readers when it is published. Lookups through the components are
 * thread-safe; staging, publishing and checkpoints are confined to the sequencer thread.
 */
public final class LogViews implements AutoCloseable {

  /** The name of the statistic with the log position that the views have reached. */
  public static final String APPLIED_POSITION = "applied-position";

  /** The name of the statistic with the size of the views' files. */
  public static final String FILE_BYTES = "views-file-bytes";

  private static final long MAX_UNFLUSHED_BYTES = HeapScaling.scale(64L << 20);

  private final ViewStore store;
  private final QueuesView queuesView;
  private final HoldsView holdsView;
  private final Tables tables;
  private final KeyIndex keys;
  private final RowBufferDrainer rowBufferDrainer;
  private final ViewWriteBatch viewWriteBatch;
  private final LongUnaryOperator segmentOf;
  private volatile ViewEffect.Expired lastExpired = new ViewEffect.Expired(0, 0, 0);
  private final DirtyQueueWriter dirtyQueueWriter;
  private long rowBytes;

  private LogViews(ViewStore store, LongUnaryOperator segmentOf) {
    this.store = store;
    this.segmentOf = segmentOf;
    this.queuesView = new QueuesView(store);
    this.holdsView = new HoldsView(store);
    this.tables = store.tables();
    this.keys = new KeyIndex(store);
    this.rowBufferDrainer = new RowBufferDrainer(store, keys, holdsView);
    this.dirtyQueueWriter = new DirtyQueueWriter(queuesView);
    this.viewWriteBatch = store.newWriteBatch();
  }

  /**
   * Opens the views as of the last checkpoint.
   *
   * @param segmentOf returns the base position of the segment that contains a log position
   */
  public static LogViews open(Path directory, LongUnaryOperator segmentOf) {
    ViewStore store = ViewStore.open(directory);
    try {
      return new LogViews(store, segmentOf);
    } catch (RuntimeException e) {
      store.close();
      throw e;
    }
  }

  public ViewStore store() {
    return store;
  }

  public QueuesView queuesView() {
    return queuesView;
  }

  public HoldsView holdsView() {
    return holdsView;
  }

  public Tables tables() {
    return tables;
  }

  public KeyIndex keys() {
    return keys;
  }

  /** Returns the operations that retention needs. */
  public ViewExpiry expiry() {
    return new ViewExpiry(store, this, viewWriteBatch);
  }

  /**
   * Returns how much data the leader's retention has declared expired; only for a replicated store.
   */
  public ViewEffect.Expired lastExpired() {
    return lastExpired;
  }

  /** Returns the last checkpoint recorded in the database. */
  public Checkpoint lastCheckpoint() {
    return new Checkpoint(
        MetadataRows.number(store, MetadataRows.STORE_ID),
        MetadataRows.number(store, MetadataRows.POSITION),
        MetadataRows.number(store, MetadataRows.STORE_TIME),
        new AppliedEntry(
            MetadataRows.number(store, MetadataRows.AGREED_EPOCH),
            MetadataRows.number(store, MetadataRows.AGREED_INDEX),
            MetadataRows.number(store, MetadataRows.AGREED_END)));
  }

  /**
   * The metadata of a checkpoint.
   *
   * @param storeId 0 if there has never been a checkpoint
   * @param position the log position up to which the views are up to date
   * @param storeTimeMs the store time of the last frame before the position
   * @param appliedEntry the last replicated entry before the position, in a replicated store
   */
  public record Checkpoint(
      long storeId, long position, long storeTimeMs, AppliedEntry appliedEntry) {}

  /**
   * A committed entry of the consensus log of a replicated store.
   *
   * @param epoch the leader epoch in which the entry was committed
   * @param index the entry's index; 0 for none
   * @param end the position of the store's log after the entry; the log itself may be longer
   */
  public record AppliedEntry(long epoch, long index, long end) {

    /** The value before the first entry, and for a single node. */
    public static final AppliedEntry NONE = new AppliedEntry(0, 0, 0);
  }

  /** Stages an effect, which is invisible until {@link #publish()}. */
  public void stage(ViewEffect effect) {
    switch (effect) {
      case ViewEffect.Visible visible -> stageVisible(visible);
      case ViewEffect.Held held -> holdsView.stage(held, viewWriteBatch);
      case ViewEffect.HoldChanged changed -> holdsView.stage(changed, viewWriteBatch);
      case ViewEffect.Released released -> {
        holdsView.decide(released.id(), released.row(), released.decision(), viewWriteBatch);
        stageVisible(released.visible());
        ViewEffect.Visible visible = released.visible();
        if (segmentOf.applyAsLong(visible.position()) > visible.body().position()) {
          viewWriteBatch.putKey(ViewFamily.BODIES, bodyKey(visible));
        }
      }
      case ViewEffect.Discarded discarded ->
          holdsView.decide(discarded.id(), discarded.row(), discarded.decision(), viewWriteBatch);
      case ViewEffect.RowPut put ->
          viewWriteBatch.put(
              ViewFamily.ROWS,
              RowKeys.row(put.table(), put.key()),
              StoredTables.encode(put.version(), put.value()));
      case ViewEffect.RowDeleted deleted ->
          viewWriteBatch.delete(ViewFamily.ROWS, RowKeys.row(deleted.table(), deleted.key()));
      case ViewEffect.Trimmed trimmed ->
          queuesView.stageMin(trimmed.queue().id(), trimmed.newMinOffset());
      case ViewEffect.QueueBegun begun -> queuesView.stage(begun, viewWriteBatch);
      case ViewEffect.DecisionRestored decisionRestored ->
          holdsView.stage(decisionRestored, viewWriteBatch);
      case ViewEffect.Expired expired -> {
        stageDropBefore(expired.boundary(), expired.firstTimeMs());
        lastExpired = lastExpired.and(expired);
        holdsView.expire(lastExpired.decisionsBeforeMs());
      }
      case ViewEffect.BodyMoved moved -> {
        queuesView.stage(moved);
        long uid = moved.queue().uid();
        viewWriteBatch.delete(
            ViewFamily.BODIES, ViewKeys.body(moved.fromPosition(), uid, moved.offset()));
        viewWriteBatch.putKey(
            ViewFamily.BODIES, ViewKeys.body(moved.body().position(), uid, moved.offset()));
      }
    }
  }

  /** Makes all staged effects visible to readers, and returns the queues that have new messages. */
  public Map<QueueId, Long> publish() {
    queuesView.beforeWrite(viewWriteBatch);
    holdsView.beforeWrite(viewWriteBatch);
    keys.buffered().current().publish();
    rowBytes += viewWriteBatch.sizeBytes();
    viewWriteBatch.write();
    holdsView.afterWrite();
    Map<QueueId, Long> grown = new LinkedHashMap<>();
    for (QueueState queue : queuesView.publish()) {
      grown.put(queue.id(), queue.stagedMax());
    }
    return grown;
  }

  /**
   * Returns whether rows were written since the last checkpoint; this covers changes that do not
   * extend the log.
   */
  public boolean isChanged() {
    return rowBytes > 0;
  }

  /** Returns whether memory use requires a checkpoint soon. */
  public boolean needsCheckpoint() {
    return rowBytes >= MAX_UNFLUSHED_BYTES
        || rowBufferDrainer.needsCheckpoint()
        || dirtyQueueWriter.hasBegun()
        || queuesView.needsCheckpoint();
  }

  /**
   * Moves the buffered rows to the database in the background, and then the changed queues in short
   * steps. All staged changes must have been published.
   *
   * @return false if a checkpoint would still be slow; call again later
   */
  public boolean isReadyForCheckpoint() {
    return rowBufferDrainer.advance(viewWriteBatch) && dirtyQueueWriter.advance(viewWriteBatch);
  }

  /**
   * Writes the in-memory state to the database and starts a flush. All staged changes must have
   * been published. The log must be durable up to the checkpoint's position.
   *
   * @param wait whether to return only when the files are written
   */
  public void checkpoint(Checkpoint checkpoint, boolean wait) {
    rowBufferDrainer.complete(viewWriteBatch);
    queuesView.checkpoint(viewWriteBatch);
    dirtyQueueWriter.reset();
    holdsView.checkpoint(viewWriteBatch);
    MetadataRows.put(viewWriteBatch, MetadataRows.STORE_ID, checkpoint.storeId());
    MetadataRows.put(viewWriteBatch, MetadataRows.POSITION, checkpoint.position());
    MetadataRows.put(viewWriteBatch, MetadataRows.STORE_TIME, checkpoint.storeTimeMs());
    MetadataRows.put(viewWriteBatch, MetadataRows.BODIES_CHECKED_POSITION, checkpoint.position());
    AppliedEntry appliedEntry = checkpoint.appliedEntry();
    if (!appliedEntry.equals(AppliedEntry.NONE)) {
      MetadataRows.put(viewWriteBatch, MetadataRows.AGREED_EPOCH, appliedEntry.epoch());
      MetadataRows.put(viewWriteBatch, MetadataRows.AGREED_INDEX, appliedEntry.index());
      MetadataRows.put(viewWriteBatch, MetadataRows.AGREED_END, appliedEntry.end());
    }
    viewWriteBatch.write();
    queuesView.evict();
    holdsView.afterWrite();
    rowBytes = 0;
    if (wait) {
      store.flushNow();
    } else {
      store.startFlush();
    }
  }

  public long fileBytes() {
    return store.fileBytes();
  }

  public Map<String, Long> statistics() {
    return Map.of(
        "views-memory-bytes",
        store.memoryBytes(),
        FILE_BYTES,
        store.fileBytes(),
        "queues-loaded",
        (long) queuesView.loaded(),
        "holds",
        holdsView.counts().values().stream().mapToLong(Long::longValue).sum());
  }

  /** Closes the database. Changes since the last checkpoint are rebuilt from the log. */
  @Override
  public void close() {
    rowBufferDrainer.close();
    store.close();
  }

  /** Stages the deletion of the rows that refer to log positions before the boundary. */
  void stageDropBefore(long boundary, long firstTimeMs) {
    viewWriteBatch.deleteRange(ViewFamily.BODIES, new byte[0], ViewKeys.body(boundary, 0, 0));
    keys.dropBefore(firstTimeMs, viewWriteBatch);
  }

  private void stageVisible(ViewEffect.Visible visible) {
    queuesView.stage(visible, viewWriteBatch);
    keys.stage(visible, viewWriteBatch);
  }

  private static byte[] bodyKey(ViewEffect.Visible visible) {
    return ViewKeys.body(visible.body().position(), visible.queue().uid(), visible.offset());
  }
}

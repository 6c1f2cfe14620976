package io.escrowmq.storage.commitlog.views;

import io.escrowmq.rocksdb.files.RowKeys;
import io.escrowmq.rocksdb.files.StoredTables;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Tables;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongUnaryOperator;

/**
 * All queryable state of a store, derived from its log. Lookups through the components are thread-safe; staging, publishing and checkpoints are confined to the sequencer thread.
 */
public final class Views implements AutoCloseable {

  private static final long MOST_BYTES = 64L << 20;

  private final ViewStore store;
  private final Queues queues;
  private final Holds holds;
  private final Tables tables;
  private final KeyIndex keys;
  private final Settling settling;
  private final Rows rows;
  private final LongUnaryOperator segmentOf;
  private volatile Effect.Expired lastExpired = new Effect.Expired(0, 0, 0);
  private long rowBytes;

  private Views(ViewStore store, LongUnaryOperator segmentOf) {
    this.store = store;
    this.segmentOf = segmentOf;
    this.queues = new Queues(store);
    this.holds = new Holds(store);
    this.tables = store.tables();
    this.keys = new KeyIndex(store);
    this.settling = new Settling(store, keys, holds);
    this.rows = store.newRows();
  }

  /**
   * Opens the views as of the last checkpoint.
   * @param segmentOf returns the base position of the segment that contains a log position
   */
  public static Views open(Path directory, LongUnaryOperator segmentOf) {
    ViewStore store = ViewStore.open(directory);
    try {
      return new Views(store, segmentOf);
    } catch (RuntimeException e) {
      store.close();
      throw e;
    }
  }

  public ViewStore store() {
    return store;
  }

  public Queues queues() {
    return queues;
  }

  public Holds holds() {
    return holds;
  }

  public Tables tables() {
    return tables;
  }

  public KeyIndex keys() {
    return keys;
  }

  /**
   * Returns the operations that retention needs.
   */
  public Expiry expiry() {
    return new Expiry(store, this, rows);
  }

  /**
   * Returns the latest applied expiry of a replicated store.
   */
  public Effect.Expired lastExpired() {
    return lastExpired;
  }

  /**
   * Returns the last checkpoint recorded in the database.
   */
  public Checkpoint lastCheckpoint() {
    return new Checkpoint(
        Meta.number(store, Meta.STORE_ID, 0),
        Meta.number(store, Meta.POSITION, 0),
        Meta.number(store, Meta.STORE_TIME, 0),
        new Agreed(
            Meta.number(store, Meta.AGREED_EPOCH, 0),
            Meta.number(store, Meta.AGREED_INDEX, 0),
            Meta.number(store, Meta.AGREED_END, 0)));
  }

  /**
   * The metadata of a checkpoint.
   * @param storeId 0 if there has never been a checkpoint
   * @param position the log position up to which the views are up to date
   * @param storeTimeMs the store time of the last frame before the position
   * @param agreed the last replicated entry before the position, in a replicated store
   */
  public record Checkpoint(long storeId, long position, long storeTimeMs, Agreed agreed) {

    /**
     * Creates the checkpoint of a single node.
     */
    public Checkpoint(long storeId, long position, long storeTimeMs) {
      this(storeId, position, storeTimeMs, Agreed.NONE);
    }
  }

  /**
   * A committed entry of the consensus log of a replicated store.
   * @param epoch the leader epoch in which the entry was committed
   * @param index the entry's index; 0 for none
   * @param end the position of the store's log after the entry; the log itself may be longer
   */
  public record Agreed(long epoch, long index, long end) {

    /**
     * The value before the first entry, and for a single node.
     */
    public static final Agreed NONE = new Agreed(0, 0, 0);
  }

  /**
   * Stages an effect, which is invisible until {@link #publish()}.
   */
  public void stage(Effect effect) {
    switch (effect) {
      case Effect.Visible visible -> stageVisible(visible);
      case Effect.Held held -> holds.stage(held, rows);
      case Effect.Changed changed -> holds.stage(changed, rows);
      case Effect.Released released -> {
        holds.decide(released.id(), released.row(), released.decision(), rows);
        stageVisible(released.visible());
        Effect.Visible visible = released.visible();
        if (segmentOf.applyAsLong(visible.position()) > visible.body().position()) {
          rows.mark(ViewFamily.BODIES, bodyKey(visible));
        }
      }
      case Effect.Discarded discarded ->
          holds.decide(discarded.id(), discarded.row(), discarded.decision(), rows);
      case Effect.RowPut put ->
          rows.put(
              ViewFamily.ROWS,
              RowKeys.row(put.table(), put.key()),
              StoredTables.encode(put.version(), put.value()));
      case Effect.RowDeleted deleted ->
          rows.delete(ViewFamily.ROWS, RowKeys.row(deleted.table(), deleted.key()));
      case Effect.Trimmed trimmed -> queues.stageMin(trimmed.queue().id(), trimmed.newMinOffset());
      case Effect.Begun begun -> queues.stage(begun, rows);
      case Effect.Remembered remembered -> holds.stage(remembered, rows);
      case Effect.Expired expired -> {
        rows.deleteRange(ViewFamily.BODIES, new byte[0], Keys.body(expired.boundary(), 0, 0));
        keys.forget(expired.firstTimeMs(), rows);
        lastExpired = lastExpired.and(expired);
        holds.expire(lastExpired.decisionsBeforeMs());
      }
      case Effect.BodyMoved moved -> {
        queues.stage(moved, rows);
        long uid = moved.queue().uid();
        rows.delete(ViewFamily.BODIES, Keys.body(moved.fromPosition(), uid, moved.offset()));
        rows.mark(ViewFamily.BODIES, Keys.body(moved.body().position(), uid, moved.offset()));
      }
    }
  }

  /**
   * Makes all staged effects visible to readers, and returns the queues that have new messages.
   */
  public Map<QueueId, Long> publish() {
    holds.beforeWrite(rows);
    keys.young().current().show();
    rowBytes += rows.sizeBytes();
    rows.write();
    holds.afterWrite();
    Map<QueueId, Long> grown = new LinkedHashMap<>();
    for (QueueState queue : queues.publish()) {
      grown.put(queue.id(), queue.stagedMax());
    }
    return grown;
  }

  /**
   * Returns whether rows were written since the last checkpoint; this covers changes that do not extend the log.
   */
  public boolean isChanged() {
    return rowBytes > 0;
  }

  /**
   * Returns whether memory use requires a checkpoint soon.
   */
  public boolean isCrowded() {
    return rowBytes >= MOST_BYTES || settling.isCrowded() || queues.isCrowded();
  }

  /**
   * Moves the buffered rows to the database in the background. Nothing may be staged.
   * @return false if a checkpoint would still be slow; call again later
   */
  public boolean isReadyForCheckpoint() {
    return settling.advance(rows);
  }

  /**
   * Writes the in-memory state to the database and starts a flush. Nothing may be staged. The log must be durable up to the checkpoint's position.
   * @param wait whether to return only when the files are written
   */
  public void checkpoint(Checkpoint checkpoint, boolean wait) {
    settling.complete(rows);
    queues.checkpoint(rows);
    holds.checkpoint(rows);
    putMeta(Meta.STORE_ID, checkpoint.storeId());
    putMeta(Meta.POSITION, checkpoint.position());
    putMeta(Meta.STORE_TIME, checkpoint.storeTimeMs());
    Agreed agreed = checkpoint.agreed();
    if (!agreed.equals(Agreed.NONE)) {
      putMeta(Meta.AGREED_EPOCH, agreed.epoch());
      putMeta(Meta.AGREED_INDEX, agreed.index());
      putMeta(Meta.AGREED_END, agreed.end());
    }
    rows.write();
    queues.letGo();
    holds.afterWrite();
    rowBytes = 0;
    if (wait) {
      store.flushNow();
    } else {
      store.startFlush();
    }
  }

  public Map<String, Long> statistics() {
    return Map.of(
        "views-memory-bytes", store.memoryBytes(),
        "views-file-bytes", store.fileBytes(),
        "queues-loaded", (long) queues.loaded(),
        "holds", holds.counts().values().stream().mapToLong(Long::longValue).sum());
  }

  /**
   * Closes the database. Changes since the last checkpoint are rebuilt from the log.
   */
  @Override
  public void close() {
    settling.close();
    store.close();
  }

  private void stageVisible(Effect.Visible visible) {
    queues.stage(visible, rows);
    keys.stage(visible, rows);
  }

  private static byte[] bodyKey(Effect.Visible visible) {
    return Keys.body(visible.body().position(), visible.queue().uid(), visible.offset());
  }

  private void putMeta(String name, long value) {
    rows.put(ViewFamily.META, Meta.key(name), Meta.number(value));
  }
}

package io.escrowmq.storage.commitlog.views;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.engine.Threads;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Moves buffered index keys and hold decisions from memory to the database. A few hundred thousand
 * rows can take a second, so most rows are moved in the background before a checkpoint, which keeps
 * the checkpoint itself short. The rows become durable only when the checkpoint flushes the
 * database. Confined to the sequencer, except for the worker thread.
 */
final class RowBufferDrainer implements AutoCloseable {

  /**
   * The number of rows that may be left for the checkpoint to write; this many take about 10 ms.
   */
  private static final int MAX_CHECKPOINT_ROWS = 8192;

  /**
   * If rows arrive faster than they are moved, the checkpoint writes the remainder after this many
   * rounds.
   */
  private static final int MAX_ROUNDS = 3;

  /**
   * The minimum number of buffered keys for which a checkpoint packs many keys into one row (see
   * {@link KeyRowFormat#PACKED}). With fewer keys, such rows would be nearly empty, and a search
   * would have to scan them instead of finding its key directly.
   */
  static final int MIN_PACKED_KEYS = 8 * KeyRowFormat.SLOTS;

  private static final int ROWS_PER_WRITE = 512;

  private final ViewStore store;
  private final KeyIndex keys;
  private final HoldsView holdsView;
  private final ExecutorService worker =
      Executors.newSingleThreadExecutor(
          Thread.ofPlatform().daemon().name("commitlog-views").factory());

  /** Used by the worker, or by the sequencer while the worker is idle. */
  private final RowOrder order = new RowOrder();

  private @Nullable Future<?> running;
  private int rounds;

  /** Whether an earlier round of this checkpoint has written packed rows. */
  private boolean packing;

  RowBufferDrainer(ViewStore store, KeyIndex keys, HoldsView holdsView) {
    this.store = store;
    this.keys = keys;
    this.holdsView = holdsView;
  }

  /** Returns true from the moment the buffers are half full until the next checkpoint. */
  boolean needsCheckpoint() {
    return running != null
        || keys.buffered().current().isHalfFull()
        || holdsView.bufferedDecisions().current().isHalfFull();
  }

  /**
   * Starts or continues moving the buffered rows. All staged changes of the views must have been
   * published.
   *
   * @return true if the checkpoint may start: at most {@code MAX_CHECKPOINT_ROWS} rows are left, or
   *     the rounds are used up
   */
  boolean advance(ViewWriteBatch viewWriteBatch) {
    if (running != null) {
      if (!running.isDone()) {
        return false;
      }
      finish(viewWriteBatch);
    }
    if (left() <= MAX_CHECKPOINT_ROWS || rounds == MAX_ROUNDS) {
      return true;
    }
    rounds++;
    RowBuffer sealedKeys = keys.buffered().seal();
    RowBuffer sealedDecisions = holdsView.bufferedDecisions().seal();
    boolean packed = shouldPack(sealedKeys);
    packing |= packed;
    running = worker.submit(() -> store(sealedKeys, packed, sealedDecisions));
    return false;
  }

  /**
   * Moves all buffered rows, on the caller's thread. All staged changes of the views must have been
   * published.
   */
  void complete(ViewWriteBatch viewWriteBatch) {
    finish(viewWriteBatch);
    RowBuffer lastKeys = keys.buffered().current();
    store(lastKeys, shouldPack(lastKeys), holdsView.bufferedDecisions().current());
    keys.buffered().drop();
    holdsView.bufferedDecisions().drop();
    rounds = 0;
    packing = false;
  }

  @Override
  public void close() {
    worker.shutdown();
    Threads.awaitEnd(worker, "writing buffered rows to the views");
  }

  private int left() {
    return keys.buffered().current().size() + holdsView.bufferedDecisions().current().size();
  }

  /**
   * Returns whether there are enough keys to write packed rows. The threshold is lower once a round
   * of this checkpoint has packed, so that each round stays much shorter than the one before.
   */
  private boolean shouldPack(RowBuffer bufferedKeys) {
    return bufferedKeys.size() >= (packing ? KeyRowFormat.SLOTS : MIN_PACKED_KEYS);
  }

  private void store(RowBuffer bufferedKeys, boolean packed, RowBuffer bufferedDecisions) {
    try (RowStream stream = new RowStream(store)) {
      keys.store(bufferedKeys, packed, order, stream);
      holdsView.store(bufferedDecisions, order, stream);
    }
  }

  /** Waits for the background round, if one is running, and drops the buffers that it wrote. */
  private void finish(ViewWriteBatch viewWriteBatch) {
    Future<?> begun = running;
    if (begun == null) {
      return;
    }
    try {
      begun.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof StorageException cause
          ? cause
          : new IllegalStateException("writing buffered rows to the views failed", e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while writing buffered rows to the views", e);
    }
    running = null;
    keys.buffered().dropSealed();
    holdsView.dropSealedDecisions(viewWriteBatch);
    viewWriteBatch.write();
  }

  /**
   * Writes rows to the database in small batches, so that the sequencer's writes are not delayed
   * for long.
   */
  private static final class RowStream implements RowSink, AutoCloseable {

    private final ViewWriteBatch viewWriteBatch;
    private int collected;

    RowStream(ViewStore store) {
      this.viewWriteBatch = store.newWriteBatch();
    }

    @Override
    public void put(ViewFamily family, byte[] key, byte[] value) {
      viewWriteBatch.put(family, key, value);
      collected++;
      if (collected == ROWS_PER_WRITE) {
        viewWriteBatch.write();
        collected = 0;
      }
    }

    @Override
    public void close() {
      viewWriteBatch.write();
    }
  }
}

package io.escrowmq.storage.commitlog.views;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.engine.Threads;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Moves buffered keys and decisions from memory to the database, which takes a second per few hundred thousand rows. Most rows are moved in the background before a checkpoint, so that the checkpoint itself is short. This has no effect on durability until the database is flushed. Confined to the sequencer, except for the worker thread.
 */
final class Settling implements AutoCloseable {

  /**
   * The number of rows that may be left for the checkpoint itself, which takes about 10 ms.
   */
  private static final int FEW = 8192;

  /**
   * If rows arrive faster than they are moved, the checkpoint writes the remainder after this many rounds.
   */
  private static final int MOST_ROUNDS = 3;

  private static final int ROWS_PER_WRITE = 512;

  private final ViewStore store;
  private final KeyIndex keys;
  private final Holds holds;
  private final ExecutorService worker =
      Executors.newSingleThreadExecutor(
          Thread.ofPlatform().daemon().name("commitlog-views").factory());

  /**
   * Used by the worker, or by the sequencer while the worker is idle.
   */
  private final RowOrder order = new RowOrder();

  private @Nullable Future<?> running;
  private int rounds;

  Settling(ViewStore store, KeyIndex keys, Holds holds) {
    this.store = store;
    this.keys = keys;
    this.holds = holds;
  }

  /**
   * Returns true from the moment the buffers are half full until the next checkpoint.
   */
  boolean isCrowded() {
    return running != null
        || keys.young().current().isCrowded()
        || holds.youngDecisions().current().isCrowded();
  }

  /**
   * Starts or continues moving the buffered rows. Nothing may be staged.
   * @return true if few rows are left, or the maximum number of rounds is reached
   */
  boolean advance(Rows rows) {
    if (running != null) {
      if (!running.isDone()) {
        return false;
      }
      finish(rows);
    }
    if (left() <= FEW || rounds == MOST_ROUNDS) {
      return true;
    }
    rounds++;
    YoungRows sealedKeys = keys.young().seal();
    YoungRows sealedDecisions = holds.youngDecisions().seal();
    running = worker.submit(() -> store(sealedKeys, sealedDecisions));
    return false;
  }

  /**
   * Moves all buffered rows, on the caller's thread. Nothing may be staged.
   */
  void complete(Rows rows) {
    finish(rows);
    store(keys.young().current(), holds.youngDecisions().current());
    keys.young().drop();
    holds.youngDecisions().drop();
    rounds = 0;
  }

  @Override
  public void close() {
    worker.shutdown();
    Threads.awaitEnd(worker, "writing buffered rows to the views");
  }

  private int left() {
    return keys.young().current().size() + holds.youngDecisions().current().size();
  }

  private void store(YoungRows youngKeys, YoungRows youngDecisions) {
    try (RowStream stream = new RowStream(store)) {
      KeyIndex.store(youngKeys, order, stream);
      holds.store(youngDecisions, order, stream);
    }
  }

  /**
   * Waits for the running round.
   */
  private void finish(Rows rows) {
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
    keys.young().dropSealed();
    holds.dropSealedDecisions(rows);
    rows.write();
  }

  /**
   * Writes rows to the database in small batches, so that the sequencer's writes are not delayed for long.
   */
  private static final class RowStream implements RowSink, AutoCloseable {

    private final Rows rows;
    private int collected;

    RowStream(ViewStore store) {
      this.rows = store.newRows();
    }

    @Override
    public void put(ViewFamily family, byte[] key, byte[] value) {
      rows.put(family, key, value);
      collected++;
      if (collected == ROWS_PER_WRITE) {
        rows.write();
        collected = 0;
      }
    }

    @Override
    public void close() {
      rows.write();
    }
  }
}

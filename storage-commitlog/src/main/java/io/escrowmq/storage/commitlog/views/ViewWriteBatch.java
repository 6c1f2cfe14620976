package io.escrowmq.storage.commitlog.views;

import io.escrowmq.rocksdb.files.BatchBuffer;

/** Collects database changes that are applied atomically. Confined to one thread. */
final class ViewWriteBatch implements RowSink {

  private final ViewStore store;
  private final BatchBuffer batch = new BatchBuffer();

  ViewWriteBatch(ViewStore store) {
    this.store = store;
  }

  @Override
  public void put(ViewFamily family, byte[] key, byte[] value) {
    batch.put(store.idOf(family), key, value);
  }

  void delete(ViewFamily family, byte[] key) {
    batch.delete(store.idOf(family), key);
  }

  /** Deletes the keys between {@code from} (inclusive) and {@code to} (exclusive). */
  void deleteRange(ViewFamily family, byte[] from, byte[] to) {
    batch.deleteRange(store.idOf(family), from, to);
  }

  long sizeBytes() {
    return batch.isEmpty() ? 0 : batch.sizeBytes();
  }

  /** Applies the collected changes and starts an empty batch. */
  void write() {
    if (!batch.isEmpty()) {
      store.write(batch.take());
    }
  }
}

package io.escrowmq.storage.commitlog.views;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.StorageException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The index blocks in the database, and the full blocks that are staged for it. A block can change
 * several times before one publication, so each change must start from the staged version. Only
 * {@link #stored} and {@link #verified} are thread-safe.
 */
final class IndexBlockStore {

  private final ViewStore store;
  private final Map<Bytes, IndexBlock> staged = new HashMap<>();

  IndexBlockStore(ViewStore store) {
    this.store = store;
  }

  static byte[] key(long queueUid, long offset) {
    return ViewKeys.block(queueUid, offset / IndexBlock.ENTRIES);
  }

  /** Returns the database's version of the offset's block, or null. */
  @Nullable IndexBlock stored(long queueUid, long offset) {
    byte[] value = store.get(ViewFamily.BLOCKS, key(queueUid, offset));
    return value == null ? null : IndexBlock.decode(offset / IndexBlock.ENTRIES, value);
  }

  /**
   * Like {@link #stored}, for reading messages. A move by a release up to ab151b06 could replace a
   * block with its first span, and all offsets would then return the same message.
   */
  @Nullable IndexBlock verified(QueueState queue, long offset) {
    byte[] value = store.get(ViewFamily.BLOCKS, key(queue.uid(), offset));
    if (value != null && IndexBlock.isCollapsed(value)) {
      long start = IndexBlock.startOf(offset);
      throw new StorageException.Corrupt(
          "an earlier release has overwritten the index of %s for offsets %s to %s"
              .formatted(queue.id(), start, start + IndexBlock.ENTRIES - 1));
    }
    return value == null ? null : IndexBlock.decode(offset / IndexBlock.ENTRIES, value);
  }

  /** Returns the latest version of the offset's block, or null if it is deleted or not full. */
  @Nullable IndexBlock fullForUpdate(long queueUid, long offset) {
    byte[] key = key(queueUid, offset);
    IndexBlock block = staged.get(Bytes.wrap(key));
    if (block != null) {
      return block;
    }
    byte[] value = store.get(ViewFamily.BLOCKS, key);
    return value != null && IndexBlock.isFull(value)
        ? IndexBlock.decode(offset / IndexBlock.ENTRIES, value)
        : null;
  }

  void stage(long queueUid, IndexBlock full) {
    staged.put(Bytes.wrap(key(queueUid, full.start())), full);
  }

  int stagedCount() {
    return staged.size();
  }

  /** Moves the staged blocks into the batch, which must be written before the next update. */
  void drainTo(ViewWriteBatch batch) {
    staged.forEach((key, block) ->
        batch.put(ViewFamily.BLOCKS, key.toArray(), block.encode(IndexBlock.ENTRIES)));
    staged.clear();
  }
}

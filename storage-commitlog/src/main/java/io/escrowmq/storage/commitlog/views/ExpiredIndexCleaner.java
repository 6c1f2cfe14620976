package io.escrowmq.storage.commitlog.views;

import io.escrowmq.rocksdb.files.RowKeys;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the rows of the queue index and the key index that refer only to deleted messages. A pass
 * starts when the start of the log has advanced by an eighth of the log's size since the last pass,
 * and proceeds in bounded steps.
 *
 * <p>The rows are deleted on the caller's thread, not on the engine thread. That is safe across a
 * crash: a queue's minimum offset is raised before its rows are deleted, so any checkpoint that
 * contains the deletion also contains the raised offset. One thread at a time.
 */
public final class ExpiredIndexCleaner {

  private static final int PASSES_PER_LOG = 8;
  private static final long MAX_STEP_BYTES = 256L << 20;

  /**
   * The minimum size that each row is charged against a step's byte budget. The minimum bounds the
   * number of rows and tombstones per step.
   */
  private static final int MIN_ROW_BYTES = 512;

  private static final int MAX_BATCH_BYTES = 16 << 10;

  private final ViewStore store;
  private final QueuesView queues;
  private final ViewWriteBatch deletions;
  private final boolean sizeLimited;
  private final Deque<QueueId> remainingQueues = new ArrayDeque<>();
  private byte @Nullable [] nextKeyRow;
  private long passPosition;
  private long stepBytes;

  /**
   * Creates a cleaner.
   *
   * @param sizeLimited whether the store has a size limit; otherwise the key index expires only by
   *     whole days, which needs no scan
   */
  public ExpiredIndexCleaner(LogViews views, boolean sizeLimited) {
    this.store = views.store();
    this.queues = views.queuesView();
    this.deletions = store.newWriteBatch();
    this.sizeLimited = sizeLimited;
  }

  /** Starts or continues a pass if one is due, given the first position and the size of the log. */
  public void step(long firstPosition, long logBytes) {
    if (remainingQueues.isEmpty()
        && nextKeyRow == null
        && firstPosition - passPosition > logBytes / PASSES_PER_LOG) {
      passPosition = firstPosition;
      remainingQueues.addAll(queues.names());
      nextKeyRow = sizeLimited ? new byte[0] : null;
    }
    stepBytes = 0;
    while (!remainingQueues.isEmpty() && hasBudget()) {
      queues.find(remainingQueues.getFirst()).ifPresent(this::deleteBlocks);
      if (hasBudget()) {
        remainingQueues.removeFirst();
      }
    }
    if (nextKeyRow != null) {
      deleteKeys(nextKeyRow, firstPosition);
    }
    deletions.write();
  }

  private void deleteBlocks(QueueState queue) {
    long firstBlock = queue.bounds().min() / IndexBlock.ENTRIES;
    if (firstBlock > 0) {
      byte[] end = ViewKeys.block(queue.uid(), firstBlock);
      store.scan(
          ViewFamily.BLOCKS,
          ViewKeys.block(queue.uid(), 0),
          (key, value) -> {
            boolean expired = Arrays.compareUnsigned(key, end) < 0;
            if (expired) {
              delete(ViewFamily.BLOCKS, key);
            }
            return charge(value) && expired;
          });
    }
  }

  private void deleteKeys(byte[] from, long firstPosition) {
    nextKeyRow = null;
    store.scan(
        ViewFamily.KEYS,
        from,
        (key, value) -> {
          if (KeyRowFormat.lastPosition(key, value) < firstPosition) {
            delete(ViewFamily.KEYS, key);
          }
          nextKeyRow = charge(value) ? null : RowKeys.after(key);
          return nextKeyRow == null;
        });
  }

  private void delete(ViewFamily family, byte[] key) {
    deletions.delete(family, key);
    if (deletions.sizeBytes() >= MAX_BATCH_BYTES) {
      deletions.write();
    }
  }

  /** Counts a visited row, and returns whether the step may continue. */
  private boolean charge(byte[] value) {
    stepBytes += Math.max(value.length, MIN_ROW_BYTES);
    return hasBudget();
  }

  private boolean hasBudget() {
    return stepBytes < MAX_STEP_BYTES;
  }
}

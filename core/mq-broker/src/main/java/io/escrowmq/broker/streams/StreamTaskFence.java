package io.escrowmq.broker.streams;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.stream.coordinator.TaskRow;

/**
 * Revokes every task from its instance after the store went back to an earlier state. An instance
 * may have read messages that are now lost, and its next commit would skip the new messages that
 * reuse their offsets.
 */
public final class StreamTaskFence {

  /**
   * The amount by which each epoch is raised. The step exceeds the number of epochs that the lost
   * writes can have assigned.
   */
  private static final long EPOCH_STEP = 1_000_000;

  private StreamTaskFence() {}

  /** Raises the epoch of every task. Must run before the stream engine loads. Blocks. */
  public static void fenceAll(Storage storage) {
    StoreWrites.inChunks(
        storage,
        TableScan.all(storage.tables(), StreamTables.TASKS).stream()
            .map(StreamTaskFence::fenced)
            .toList());
  }

  private static Mutation fenced(TableRow row) {
    TaskRow task = TaskRow.of(row.value().toArray());
    byte[] fenced = task.withEpoch(task.epoch() + EPOCH_STEP).bytes();
    return new Mutation.Put(StreamTables.TASKS, row.key(), Bytes.wrap(fenced));
  }
}

package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.storage.jdbc.rows.PreparedBatch;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;

/** A task for the writer thread. */
public sealed interface WriterJob {

  /** Returns the memory that the job occupies while it waits, in bytes. */
  long bytes();

  /** Notifies the caller that the job failed or that its outcome is unknown. */
  void fail(RuntimeException reason);

  /**
   * A batch, which shares a transaction with other batches. It was accepted at the given monotonic
   * time.
   */
  record Write(PreparedBatch batch, CompletableFuture<WriteReceipt> receipt, long acceptedNs)
      implements WriterJob {

    /** Whether the receipt is already complete, so that the caller no longer waits. */
    public boolean isCompleted() {
      return receipt.isDone();
    }

    @Override
    public long bytes() {
      return batch.bytes();
    }

    @Override
    public void fail(RuntimeException reason) {
      receipt.completeExceptionally(reason);
    }
  }

  /** A maintenance task, which runs in a separate transaction. */
  record MaintenanceJob(Work work, CompletableFuture<Boolean> done) implements WriterJob {
    @Override
    public long bytes() {
      return 0;
    }

    @Override
    public void fail(RuntimeException reason) {
      done.completeExceptionally(reason);
    }
  }

  /** Work that needs the writer's connection. */
  @FunctionalInterface
  interface Work {
    /**
     * Runs on the writer thread, and must commit or roll back the session's transaction itself.
     * Returns true if more work remains.
     */
    boolean run(WriterSession session) throws SQLException;
  }
}

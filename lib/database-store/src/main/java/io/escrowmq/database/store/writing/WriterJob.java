package io.escrowmq.database.store.writing;

import io.escrowmq.database.store.rows.PreparedBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import java.util.concurrent.CompletableFuture;

/** A task for the writer thread. Every job except a {@link Write} runs alone. */
public interface WriterJob {

  /** Returns the memory that the job occupies while it waits, in bytes. */
  long bytes();

  /** Notifies the caller that the job failed or that its outcome is unknown. */
  void fail(RuntimeException reason);

  /**
   * A batch, which shares a transaction with other batches. It was accepted at the given monotonic
   * time.
   *
   * @param receipt the caller's stage, which the watchdog may fail at the deadline
   * @param outcome the real outcome, which has no deadline
   */
  record Write(
      PreparedBatch batch,
      CompletableFuture<WriteReceipt> receipt,
      CompletableFuture<WriteReceipt> outcome,
      long acceptedNs)
      implements WriterJob {

    public Write(PreparedBatch batch, CompletableFuture<WriteReceipt> receipt, long acceptedNs) {
      this(batch, receipt, new CompletableFuture<>(), acceptedNs);
    }

    void complete(WriteReceipt result) {
      receipt.complete(result);
      outcome.complete(result);
    }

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
      outcome.completeExceptionally(reason);
    }
  }
}

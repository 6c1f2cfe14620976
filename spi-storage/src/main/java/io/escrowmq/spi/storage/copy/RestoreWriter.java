package io.escrowmq.spi.storage.copy;

import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Writes to the target in order, with several batches in flight, and checks each receipt. The data
 * is durable only after a later durable write. Not thread-safe.
 */
final class RestoreWriter {

  private static final int BATCH_BYTES = 512 * 1024;
  private static final int BATCH_MUTATIONS = 1000;
  private static final int MAX_IN_FLIGHT = 8;

  private final Storage target;
  private final ArrayDeque<PendingBatch> pendingBatches = new ArrayDeque<>();
  private List<Mutation> batch = new ArrayList<>();
  private long batchBytes;

  private record PendingBatch(List<Mutation> mutations, CompletableFuture<WriteReceipt> receipt) {}

  RestoreWriter(Storage target) {
    this.target = target;
  }

  /**
   * Adds a mutation.
   *
   * @param bytes the approximate size of the mutation
   */
  void add(Mutation mutation, long bytes) {
    if (batchBytes + bytes > BATCH_BYTES || batch.size() == BATCH_MUTATIONS) {
      send();
    }
    batch.add(mutation);
    batchBytes += bytes;
  }

  /** Sends the remaining mutations and waits for all receipts. */
  void finish() {
    send();
    awaitAll();
  }

  private void send() {
    if (batch.isEmpty()) {
      return;
    }
    if (pendingBatches.size() == MAX_IN_FLIGHT) {
      await(pendingBatches.remove());
    }
    CompletableFuture<WriteReceipt> receipt = write();
    if (isOverloaded(receipt)) {
      awaitAll();
      receipt = write();
    }
    pendingBatches.add(new PendingBatch(batch, receipt));
    batch = new ArrayList<>();
    batchBytes = 0;
  }

  private CompletableFuture<WriteReceipt> write() {
    return target
        .write(new WriteBatch(batch, Optional.of(Durability.WRITTEN)))
        .toCompletableFuture();
  }

  private static boolean isOverloaded(CompletableFuture<WriteReceipt> receipt) {
    return receipt.isCompletedExceptionally()
        && receipt.exceptionNow() instanceof StorageException.Overloaded;
  }

  private void awaitAll() {
    while (!pendingBatches.isEmpty()) {
      await(pendingBatches.remove());
    }
  }

  private static void await(PendingBatch next) {
    WriteReceipt receipt;
    try {
      receipt = next.receipt().join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
    for (int i = 0; i < next.mutations().size(); i++) {
      Mutation mutation = next.mutations().get(i);
      Outcome outcome = receipt.outcome(i);
      boolean asWanted =
          outcome.result() == Outcome.Result.APPLIED
              && (!(mutation instanceof Mutation.Restore.Visible visible)
                  || outcome.queueOffset() == visible.message().queueOffset());
      if (!asWanted) {
        throw new CopyFailure(
            "the target store gave the unexpected response " + outcome + " to " + mutation,
            "The target was not empty, or another process is writing to it. Copy into a new"
                + " target.");
      }
    }
  }
}

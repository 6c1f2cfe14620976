package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.storage.commitlog.views.ViewEffect;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A sequenced batch that waits for its requested durability.
 *
 * @param result the value of the receipt, or null if the batch fails
 * @param failure the cause of the failure, or null
 * @param effects the changes to the views
 * @param number the sequence number assigned by {@link MutationRules}; 0 if the batch failed before
 *     its mutations were evaluated
 * @param end the log position that must be written before the batch completes
 * @param required the log position that must be durable before the batch completes
 */
record PendingBatch(
    CompletableFuture<WriteReceipt> receipt,
    @Nullable WriteReceipt result,
    @Nullable StorageException failure,
    List<ViewEffect> effects,
    long number,
    long end,
    long required) {

  static PendingBatch failed(
      CompletableFuture<WriteReceipt> receipt, StorageException cause, long end, long required) {
    return new PendingBatch(receipt, null, cause, List.of(), 0, end, required);
  }

  void complete() {
    if (failure != null) {
      receipt.completeExceptionally(failure);
    } else {
      receipt.complete(result);
    }
  }

  /** Fails the batch with the given cause, unless it has a failure of its own. */
  void fail(StorageException cause) {
    receipt.completeExceptionally(failure == null ? cause : failure);
  }
}

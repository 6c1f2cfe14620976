package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.storage.commitlog.views.Effect;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A sequenced batch that waits for its requested durability.
 * @param answer the value of the receipt, or null if the batch fails
 * @param failure the cause of the failure, or null
 * @param effects the changes to the views
 * @param number the sequence number from the rules; 0 if the batch was not decided
 * @param end the position that must be written
 * @param required the position that must be durable
 */
record Pending(
    CompletableFuture<WriteReceipt> receipt,
    @Nullable WriteReceipt answer,
    @Nullable StorageException failure,
    List<Effect> effects,
    long number,
    long end,
    long required) {

  static Pending done(
      CompletableFuture<WriteReceipt> receipt,
      WriteReceipt answer,
      List<Effect> effects,
      long number) {
    return new Pending(receipt, answer, null, effects, number, 0, 0);
  }

  static Pending failed(
      CompletableFuture<WriteReceipt> receipt, StorageException why, long end, long required) {
    return new Pending(receipt, null, why, List.of(), 0, end, required);
  }

  Pending at(long newEnd, long newRequired) {
    return new Pending(receipt, answer, failure, effects, number, newEnd, newRequired);
  }

  void complete() {
    if (failure != null) {
      receipt.completeExceptionally(failure);
    } else {
      receipt.complete(answer);
    }
  }

  /**
   * Fails the batch with the given cause, unless it has a failure of its own.
   */
  void fail(StorageException why) {
    receipt.completeExceptionally(failure == null ? why : failure);
  }
}

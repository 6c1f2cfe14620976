package io.escrowmq.storage.rocksdb;

import io.escrowmq.spi.storage.BatchLimits;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.AssembledStorage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The part of a write that runs on the caller's thread: checks, copies and queues the batch. Never
 * blocks. Thread-safe.
 */
final class RocksDbBatchSubmitter {

  /** The maximum memory for queued batches. */
  private static final long MAX_PENDING_BYTES = 128L << 20;

  private static final long BATCH_OVERHEAD = 512;
  private static final Duration RETRY_AFTER = Duration.ofMillis(10);
  private static final long[] NO_HASHES = new long[0];

  private final GroupCommitter committer;
  private final RocksDbAdmissionControl admission;
  private final Durability durability;
  private final AtomicLong pendingBytes = new AtomicLong();

  RocksDbBatchSubmitter(
      GroupCommitter committer, RocksDbAdmissionControl admission, Durability durability) {
    this.committer = committer;
    this.admission = admission;
    this.durability = durability;
  }

  /** See {@link io.escrowmq.spi.storage.Storage#write}. */
  CompletionStage<WriteReceipt> write(WriteBatch batch) {
    CompletableFuture<WriteReceipt> receipt = new CompletableFuture<>();
    try {
      submit(batch, receipt);
    } catch (StorageException refused) {
      receipt.completeExceptionally(refused);
    }
    return receipt;
  }

  /** Submits a batch. If this method throws, the batch has no effect. */
  void submit(WriteBatch batch, CompletableFuture<WriteReceipt> receipt) {
    long bytes = BatchLimits.check(batch) + BATCH_OVERHEAD;
    admission.check(batch);
    Durability level = batch.durability().orElse(durability);
    AssembledStorage.requireLocal("rocksdb", level);
    reserve(bytes, receipt);
    committer.submit(copy(batch, bytes, level != Durability.WRITTEN, receipt));
  }

  /** Returns the size of the batches that wait for the committer. */
  long pendingBytes() {
    return pendingBytes.get();
  }

  private void reserve(long bytes, CompletableFuture<WriteReceipt> receipt) {
    if (pendingBytes.addAndGet(bytes) > MAX_PENDING_BYTES) {
      pendingBytes.addAndGet(-bytes);
      throw new StorageException.Overloaded("too many batches are in flight", RETRY_AFTER);
    }
    var _ = receipt.whenComplete((result, failure) -> pendingBytes.addAndGet(-bytes));
  }

  private static QueuedBatch copy(
      WriteBatch batch, long bytes, boolean sync, CompletableFuture<WriteReceipt> receipt) {
    int size = batch.mutations().size();
    List<Mutation> mutations = new ArrayList<>(size);
    List<long[]> hashes = new ArrayList<>(size);
    boolean needsValidation = false;
    for (Mutation mutation : batch.mutations()) {
      // Most mutations are appends, and a type test is cheaper than a switch.
      if (mutation instanceof Mutation.Append append) {
        mutations.add(new Mutation.Append(append.queue(), append.message().copy()));
        hashes.add(KeyHashes.of(append.queue().topic(), append.message()));
      } else {
        mutations.add(copy(mutation));
        hashes.add(
            mutation instanceof Mutation.Restore.Visible visible
                ? KeyHashes.of(visible.queue().topic(), visible.message())
                : NO_HASHES);
        needsValidation |= needsValidation(mutation);
      }
    }
    return new QueuedBatch(mutations, hashes, needsValidation, bytes, sync, receipt);
  }

  /** Returns whether this mutation can cause the store to reject its batch. */
  private static boolean needsValidation(Mutation mutation) {
    return switch (mutation) {
      case Mutation.Require ignored -> true;
      case Mutation.RequireHeld ignored -> true;
      case Mutation.Fence ignored -> true;
      case Mutation.Release ignored -> true;
      default -> false;
    };
  }

  private static Mutation copy(Mutation mutation) {
    return switch (mutation) {
      case Mutation.Hold hold ->
          new Mutation.Hold(
              hold.id(),
              hold.queue(),
              hold.message().copy(),
              hold.kind(),
              hold.wakeAtMs(),
              hold.attributes());
      case Mutation.Restore.Visible visible ->
          new Mutation.Restore.Visible(visible.queue(), visible.message().copy());
      case Mutation.Restore.Held held ->
          new Mutation.Restore.Held(held.entry(), held.message().copy());
      default -> mutation;
    };
  }
}

package io.escrowmq.storage.rocksdb;

import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.WriteReceipt;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A queued batch, with its own copies of the messages.
 *
 * @param hashes for each mutation, the key index hashes of its message; an empty array if the
 *     mutation appends no message
 * @param needsValidation whether the batch has a precondition or a release, which can make the
 *     store reject the batch
 * @param bytes the memory that the batch uses in the queue
 * @param sync whether the receipt waits for a sync
 */
record QueuedBatch(
    List<Mutation> mutations,
    List<long[]> hashes,
    boolean needsValidation,
    long bytes,
    boolean sync,
    CompletableFuture<WriteReceipt> receipt) {}

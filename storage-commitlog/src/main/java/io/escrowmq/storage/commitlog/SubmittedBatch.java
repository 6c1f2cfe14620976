package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.storage.commitlog.log.LogOp;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A batch that is passing through the ring.
 *
 * @param mutations the caller's mutations; empty for a frame of the cleaner
 * @param ops the records of the frame
 * @param claimBytes the space claimed in the ring
 * @param frameBytes the size of the frame
 * @param external the frame, if it is stored outside the ring
 * @param sync whether the receipt waits for a sync
 * @param deferSync whether the sync may be deferred to share that of another batch
 * @param epoch the leader epoch in which the batch must be decided; 0 for any
 */
record SubmittedBatch(
    CompletableFuture<WriteReceipt> receipt,
    List<Mutation> mutations,
    List<LogOp> ops,
    int claimBytes,
    int frameBytes,
    @Nullable ByteBuffer external,
    boolean sync,
    boolean deferSync,
    long epoch) {

  /** The entry that marks the unused end of the ring. */
  static final SubmittedBatch PADDING = empty(new CompletableFuture<>(), 0);

  /** Returns the entry for an abandoned claim, for which nothing is written. */
  static SubmittedBatch empty(CompletableFuture<WriteReceipt> receipt, int claimBytes) {
    return new SubmittedBatch(receipt, List.of(), List.of(), claimBytes, 0, null, false, false, 0);
  }

  boolean isEmpty() {
    return ops.isEmpty() && mutations.isEmpty();
  }
}

package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.storage.commitlog.log.LogOp;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A batch in the ring buffer, on its way from the caller's thread to the sequencer.
 *
 * @param mutations the caller's mutations; empty for a frame that retention writes
 * @param ops the records of the frame
 * @param claimBytes the space claimed in the ring
 * @param frameBytes the size of the frame
 * @param external the frame, if it is stored outside the ring
 * @param sync whether the receipt waits for a sync
 * @param deferSync whether the batch may wait for a later batch's sync instead of requesting its
 *     own
 * @param epoch the batch is rejected unless this member leads in this epoch; 0 for any epoch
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

  /**
   * Returns a placeholder for ring space that was claimed but not filled, because encoding failed.
   * The sequencer skips the placeholder.
   */
  static SubmittedBatch empty(CompletableFuture<WriteReceipt> receipt, int claimBytes) {
    return new SubmittedBatch(receipt, List.of(), List.of(), claimBytes, 0, null, false, false, 0);
  }

  boolean isEmpty() {
    return ops.isEmpty() && mutations.isEmpty();
  }
}

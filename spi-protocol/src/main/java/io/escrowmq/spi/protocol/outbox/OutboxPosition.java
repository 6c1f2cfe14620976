package io.escrowmq.spi.protocol.outbox;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Internal;

/**
 * A broker's durable state of one source.
 *
 * @param sequence the sequence that the next batch must have. Every claim and batch increments it
 * @param lastBatchSequence the sequence of the last stored batch; 0 if there is none
 * @param lastBatch the identity of that batch; empty if there is none
 */
@Internal
public record OutboxPosition(
    long epoch, String holder, long sequence, long lastBatchSequence, Bytes lastBatch) {

  /** The position of a source that was never claimed. */
  public static final OutboxPosition NONE = new OutboxPosition(0, "", 0, 0, Bytes.EMPTY);

  /** Whether the broker accepts the batches of this lease. */
  public boolean isHeldBy(OutboxLease lease) {
    return epoch == lease.epoch() && holder.equals(lease.holder());
  }
}

package io.escrowmq.outbox;

import io.escrowmq.light.internal.outbox.OutboxBrokers.SentBatch;

/**
 * A row of {@code escrow_outbox_sent}, without its content.
 *
 * @param number orders the batches of one broker across its sources
 * @param previousSequence that of the source's preceding batch, which need not be kept; 0 if there
 *     is none
 */
record KeptBatch(
    long number, SentBatch batch, long previousSequence, long sentAtMs, long messages) {

  SentBatch previous() {
    return new SentBatch(batch.source(), previousSequence, 0);
  }

  boolean precedes(KeptBatch next) {
    return batch.source().equals(next.batch.source()) && batch.sequence() == next.previousSequence;
  }
}

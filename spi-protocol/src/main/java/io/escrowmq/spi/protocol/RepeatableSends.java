package io.escrowmq.spi.protocol;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Deduplicated sends for producers that mark their retries. Non-blocking. */
@FunctionalInterface
public interface RepeatableSends {

  /**
   * Stores a message once, even if the producer retries after a lost response. All attempts must
   * have the same unique key, born time and body, and go to the same broker. Unlike {@link
   * SendServices#sendOnce}, this method stores no idempotency key, so a first attempt costs no more
   * than a plain send. Duplicates are detected for as long as the message is stored. If the
   * producer's clock is more than an hour ahead of the broker's, duplicates are only guaranteed to
   * be detected for an hour.
   *
   * @param repeated true if an earlier attempt may have arrived or may still arrive
   * @return the receipt; for a duplicate, the receipt of the stored message
   */
  CompletionStage<SendReceipt> send(SendRequest request, boolean repeated);

  /**
   * Stores the messages that a producer has gathered for one queue, atomically and at consecutive
   * offsets. Retries are deduplicated as in {@link #send}, by the first message.
   *
   * @param request the fields that all messages share. The properties are empty, and the body has 1
   *     to 16 payloads of {@link io.escrowmq.spi.storage.batch.RecordBatch record batches}
   * @param repeated true if an earlier attempt may have arrived or may still arrive
   * @return the receipt of the first message
   */
  default CompletionStage<SendReceipt> sendRecordBatches(SendRequest request, boolean repeated) {
    return CompletableFuture.failedFuture(
        new BrokerException(
            ErrorCode.ILLEGAL_OPERATION,
            "this listener does not support record batches; nothing was stored",
            "Send the messages one by one."));
  }
}

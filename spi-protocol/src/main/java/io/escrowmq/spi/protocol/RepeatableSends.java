package io.escrowmq.spi.protocol;

import java.util.concurrent.CompletionStage;

/** Deduplicated sends for producers that mark their retries. Non-blocking. */
@FunctionalInterface
public interface RepeatableSends {

  /**
   * Stores a message once, even if the producer retries after a lost response. All attempts must
   * have the same unique key, born time and body, and go to the same broker. Unlike with {@link
   * SendServices#sendOnce}, a first attempt writes no more than a plain send. Duplicates are
   * detected for as long as the message is stored.
   *
   * @param repeated true if an earlier attempt may have arrived or may still arrive
   * @return the receipt; for a duplicate, the receipt of the stored message
   */
  CompletionStage<SendReceipt> send(SendRequest request, boolean repeated);
}

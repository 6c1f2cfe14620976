package io.escrowmq.spi.protocol;

import java.util.concurrent.CompletionStage;

/** For senders that say which of their tries are repetitions. Non-blocking. */
@FunctionalInterface
public interface RepeatableSends {

  /**
   * Stores a message once, although its sender tries again when an answer is missing. All tries
   * have the same unique key, born time and body, and go to the same broker. Unlike with {@link
   * SendServices#sendOnce} a first try writes no more than any other message. A message is
   * recognised as long as it is stored.
   *
   * @param repeated true if an earlier try may have arrived, or may still arrive
   * @return for a message that was stored before, the receipt of that one
   */
  CompletionStage<SendReceipt> send(SendRequest request, boolean repeated);
}

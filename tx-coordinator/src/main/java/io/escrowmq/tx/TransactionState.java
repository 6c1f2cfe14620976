package io.escrowmq.tx;

import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;

/** The known state of a transaction, from which a decision is made. */
sealed interface TransactionState {

  /**
   * The transaction is undecided, whether parked or not.
   *
   * @param keys the message's keys, if the message was read
   */
  record Open(QueueId queue, HoldAttributes attributes, List<String> keys)
      implements TransactionState {

    private static final int MAX_CACHED_KEY_BYTES = 512;
    private static final int STRING_OVERHEAD_BYTES = 48;

    Open(QueueId queue, HoldAttributes attributes) {
      this(queue, attributes, List.of());
    }

    /** Whether the keys are small enough to stay in memory until the decision. */
    boolean isCacheable() {
      int bytes = 0;
      for (String key : keys) {
        bytes += STRING_OVERHEAD_BYTES + key.length();
      }
      return bytes <= MAX_CACHED_KEY_BYTES;
    }
  }

  /** The transaction is decided, which is final. */
  record Decided(Decision decision) implements TransactionState {}

  /** The transaction never existed, or is no longer retained. */
  record NotFound() implements TransactionState {}
}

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

    Open(QueueId queue, HoldAttributes attributes) {
      this(queue, attributes, List.of());
    }
  }

  /** The transaction is decided, which is final. */
  record Decided(Decision decision) implements TransactionState {}

  /** The transaction never existed, or is no longer retained. */
  record NotFound() implements TransactionState {}
}

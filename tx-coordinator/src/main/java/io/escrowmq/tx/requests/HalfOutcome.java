package io.escrowmq.tx.requests;

import io.escrowmq.spi.storage.QueueId;

/** The result of sending a half message. */
public sealed interface HalfOutcome {

  /** The message is held: durable and invisible. */
  record Prepared(TxHandle handle, QueueId queue) implements HalfOutcome {}

  /**
   * A retried send whose first message is held and undecided. Respond as for {@link Prepared}.
   *
   * @param queue the queue of the first message; a client that retries a send may have chosen
   *     another queue
   */
  record AlreadyPrepared(TxHandle handle, QueueId queue) implements HalfOutcome {}

  /**
   * The same message was committed within the decision retention. The broker rejects the send,
   * because the producer has already completed that transaction.
   */
  record AlreadyCommitted(TxHandle handle) implements HalfOutcome {}
}

package io.escrowmq.spi.protocol.transactions;

import io.escrowmq.spi.storage.Message;
import java.util.Optional;

/**
 * Services for producer groups that poll for their undecided transactions instead of receiving
 * check-backs. Blocking and thread-safe.
 */
@FunctionalInterface
public interface PullChecks {

  /** Lists the group's undecided transactions that the caller may decide. */
  default TransactionDesk.Page open(String producerGroup, int limit, Optional<String> cursor) {
    throw new UnsupportedOperationException("this server does not list open transactions");
  }

  /**
   * Returns the message of one of the group's undecided transactions, copied to the heap. Empty if
   * the transaction does not exist or is a multi-message transaction.
   */
  default Optional<Message> message(String handle, String producerGroup) {
    throw new UnsupportedOperationException("this server does not show undecided messages");
  }

  /**
   * Applies the group's decision about one of its transactions.
   *
   * @param identity the deciding party, for the audit record
   * @return {@link TransactionDesk.Verdict.NotFound} also if the transaction belongs to another
   *     group
   */
  TransactionDesk.Verdict answer(
      String handle, String producerGroup, TransactionEntry.Decision decision, String identity);
}

package io.escrowmq.tx;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;

/**
 * Creates the errors with which requests about multi-message transactions are rejected. A rejected
 * request has changed nothing.
 */
final class MultiMessageErrors {

  private MultiMessageErrors() {}

  /**
   * The transaction is decided, so no message can be added and its key cannot be opened again.
   *
   * @param transaction the transaction's handle or key
   */
  static BrokerException decided(String transaction, Decision decision) {
    return new BrokerException(
        ErrorCode.TRANSACTION_DECIDED,
        "transaction "
            + transaction
            + (decision == Decision.COMMIT ? " was already committed" : " was already rolled back"),
        "Begin a new transaction, with a new key.");
  }

  /** The transaction was never opened on this broker, or is no longer retained. */
  static BrokerException notFound(String transaction) {
    return new BrokerException(
        ErrorCode.TRANSACTION_NOT_FOUND,
        "multi-message transaction "
            + transaction
            + " does not exist on this broker, or its decision is no longer retained",
        "Use the id that was returned when the transaction was opened, and send the request"
            + " to the broker that opened it.");
  }

  static BrokerException wrongGroup(String transaction, String group) {
    return new BrokerException(
        ErrorCode.NO_PERMISSION,
        "transaction " + transaction + " was not opened by the producer group " + group,
        "Add messages and decide as the producer group that opened the transaction.");
  }

  static BrokerException numberTaken(String transaction, int sequence) {
    return new BrokerException(
        ErrorCode.ILLEGAL_OPERATION,
        "transaction "
            + transaction
            + " already has a different message with the sequence number "
            + sequence,
        "Give each message of a transaction its own sequence number. To retry adding a"
            + " message, repeat the request unchanged.");
  }

  static BrokerException badKey(String reason) {
    return new BrokerException(
        ErrorCode.INVALID_PARAMETER, reason, "Open the transaction with another key.");
  }

  static BrokerException tooManyWaiting(long messages) {
    return new BrokerException(
        ErrorCode.THROTTLED,
        messages + " messages of ordered transactions are undecided or wait for an undecided one",
        "Decide the blocking transactions; the console's page Transactions lists them.");
  }
}

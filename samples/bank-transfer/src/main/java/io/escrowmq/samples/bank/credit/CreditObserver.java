package io.escrowmq.samples.bank.credit;

import io.escrowmq.samples.bank.contract.Transfer;

/** Observes each message that the credit side handles. Called on the consumer's threads. */
public interface CreditObserver {
  /** Called for each delivery or redelivery of a message, before the result is reported. */
  default void delivered(String txId) {}

  /** Called when the money has been credited. */
  void credited(Transfer transfer);

  /** Called when a redelivered message has changed nothing. */
  void duplicateFiltered(Transfer transfer);
}

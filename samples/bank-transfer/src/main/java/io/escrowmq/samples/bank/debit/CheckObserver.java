package io.escrowmq.samples.bank.debit;

import io.escrowmq.samples.bank.contract.Transfer;

/**
 * Observes each check-back that this service answers. Called on threads of the messaging client.
 */
@FunctionalInterface
public interface CheckObserver {
  void answered(Transfer transfer, boolean committed);
}

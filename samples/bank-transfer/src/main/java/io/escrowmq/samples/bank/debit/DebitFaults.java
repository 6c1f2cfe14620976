package io.escrowmq.samples.bank.debit;

import io.escrowmq.samples.bank.contract.Transfer;

/**
 * The points at which the demo injects faults into this service. A real service passes {@link
 * #NONE}.
 */
public interface DebitFaults {
  /** Injects no faults. */
  DebitFaults NONE = new DebitFaults() {};

  /** Called when the half message is stored and the local transaction has not begun. */
  default void beforeDebit(Transfer transfer, String txId) {}

  /** Called after the local transaction has ended and before the decision is sent to the server. */
  default void afterDebit(Transfer transfer, String txId) {}

  /**
   * Whether this service reports an unknown outcome, as it would if the response to a database
   * commit were lost.
   */
  default boolean losesOutcome(Transfer transfer) {
    return false;
  }
}

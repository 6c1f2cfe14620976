package io.escrowmq.samples.bank.credit;

import io.escrowmq.samples.bank.contract.Transfer;

/**
 * The point at which the demo injects a fault into this service. A real service passes {@link
 * #NONE}.
 */
@FunctionalInterface
public interface CreditFaults {
  /** Injects no faults. */
  CreditFaults NONE = transfer -> false;

  /**
   * Whether the acknowledgement of this message is lost after the money was credited, so that the
   * message is redelivered.
   */
  boolean losesAcknowledgement(Transfer transfer);
}

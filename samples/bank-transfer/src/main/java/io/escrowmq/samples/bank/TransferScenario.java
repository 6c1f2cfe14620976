package io.escrowmq.samples.bank;

/** The scenario that the demo plans for a transfer. */
enum TransferScenario {
  /** No fault is injected. */
  PLAIN,
  /** The debit side's business rule rejects the transfer, and the sender rolls back. */
  REFUSED,
  /**
   * The debit commits, but the sender reports an unknown outcome. A check-back settles the
   * transfer.
   */
  OUTCOME_UNKNOWN,
  /** The money is credited, but the acknowledgement is lost, so the message is delivered twice. */
  ACKNOWLEDGEMENT_LOST,
  /**
   * The sender is killed before the debit. Another instance answers the check-back with a rollback.
   */
  KILLED_BEFORE_DEBIT,
  /**
   * The sender is killed between the debit and END. Another instance answers the check-back with a
   * commit.
   */
  KILLED_AFTER_DEBIT;

  /** Whether the transfer is made by the instance that will be killed. */
  boolean killsItsSender() {
    return this == KILLED_BEFORE_DEBIT || this == KILLED_AFTER_DEBIT;
  }
}

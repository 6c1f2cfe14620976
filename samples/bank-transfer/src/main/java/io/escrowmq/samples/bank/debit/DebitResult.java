package io.escrowmq.samples.bank.debit;

/** How a local transaction of the debit side ended. */
public enum DebitResult {
  /** The account is debited and the journal row is written. The message must become visible. */
  DEBITED,
  /** A business rule rejected the transfer. Nothing changed. */
  REFUSED,
  /**
   * An earlier attempt with another message already debited the account. This attempt changed
   * nothing.
   */
  ALREADY_DEBITED,
  /**
   * A check-back arrived before the local transaction committed, and rolled the message back.
   * Nothing changed; retry with a new message.
   */
  FENCED
}

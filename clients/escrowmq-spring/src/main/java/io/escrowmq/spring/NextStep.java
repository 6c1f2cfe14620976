package io.escrowmq.spring;

/** The next step for a message on which a listener failed. */
public enum NextStep {
  /** The message is redelivered after a delay. */
  RETRY,
  /**
   * The message becomes a dead letter of the group, where operators can find it. Unless this is the
   * usual step, the listener gives up; see {@link EscrowListener#keyWaits}.
   */
  DEAD_LETTER,
  /** The message counts as processed and is not delivered again. */
  DONE
}

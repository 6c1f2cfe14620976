package io.escrowmq.spring;

/** How a message joins a transaction of the application's database. */
public enum TransactionMode {
  /**
   * The message is a row of the table {@code escrow_outbox} in the same commit, and a relay in the
   * application sends it. The commit does not wait for a server. This is the default.
   */
  OUTBOX,
  /**
   * The server holds the message until the commit, and a row of the table {@code escrow_tx} records
   * the outcome.
   */
  HALF,
  /** The message is sent after the commit, and is lost if the application crashes in between. */
  AFTER_COMMIT
}

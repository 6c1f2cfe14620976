package io.escrowmq.spring;

/** How a message becomes a part of a transaction of the application's database. */
public enum TransactionMode {
  /** The first of {@link #ENQUEUE} and {@link #HALF} that the database is ready for. */
  AUTO,
  /** A row in the same commit, by the function {@code escrowmq_send} of PostgreSQL. */
  ENQUEUE,
  /** Held by the server until the commit, with a row of the table {@code escrow_tx}. */
  HALF,
  /** Sent after the commit: lost if the application dies in between. */
  AFTER_COMMIT
}

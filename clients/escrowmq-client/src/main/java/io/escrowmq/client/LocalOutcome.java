package io.escrowmq.client;

/** The outcome of a local transaction. */
public enum LocalOutcome {
  /** The local transaction committed. */
  COMMIT,
  /** The local transaction did not commit and can no longer commit. */
  ROLLBACK,
  /** The local transaction may still be running; the server should check back later. */
  UNKNOWN
}

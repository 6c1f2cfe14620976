package io.escrowmq.light;

/** The outcome of the application's local transaction. */
public enum Outcome {
  /** The local transaction committed. */
  COMMIT,
  /** The local transaction did not commit and can no longer commit. */
  ROLLBACK,
  /** The local transaction may still be running; the broker checks back later. */
  UNKNOWN
}

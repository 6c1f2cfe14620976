package io.escrowmq.light;

/** What became of the application's own transaction. */
public enum Outcome {
  /** It committed. */
  COMMIT,
  /** It did not commit, and can no longer. */
  ROLLBACK,
  /** It may still be running: ask again later. */
  UNKNOWN
}

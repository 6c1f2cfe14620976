package io.escrowmq.saga;

/** The result of a request to cancel a saga. */
public enum CancelResult {
  /** The saga will end undone, or has ended undone. */
  ACCEPTED,
  /**
   * The command of the {@link Saga#pivot pivot} step has been sent. The saga will complete if that
   * step has taken effect, and will be undone otherwise.
   */
  UNDECIDED,
  /** The saga is past its pivot, or all its steps are done. It will end, or has ended, complete. */
  TOO_LATE,
  /**
   * The request is a message of the caller's transaction, or the saga's start has not reached the
   * server. The {@link SagaEnd} tells whether the request came in time.
   */
  REQUESTED
}

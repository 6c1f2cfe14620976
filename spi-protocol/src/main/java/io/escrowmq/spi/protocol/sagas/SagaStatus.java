package io.escrowmq.spi.protocol.sagas;

/** The status of a saga. Statuses that need an operator come first. The names are stored. */
public enum SagaStatus {
  /**
   * A step that cannot be undone got no successful reply for 72 hours, and its command is no longer
   * resent. After a rewind of the store, also a saga that would otherwise have turned back.
   */
  PARKED,
  /** A step has failed ten times or more, and is still being retried. */
  FAILING,
  /** The steps are being undone. */
  TURNING_BACK,
  /** The steps are being executed or confirmed. */
  RUNNING,
  /** All steps are done. */
  COMPLETE,
  /** No step has left an effect. */
  UNDONE;

  /** Whether the saga has not ended yet. */
  public boolean isOpen() {
    return this != COMPLETE && this != UNDONE;
  }
}

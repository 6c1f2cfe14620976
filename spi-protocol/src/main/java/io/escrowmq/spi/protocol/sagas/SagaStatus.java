package io.escrowmq.spi.protocol.sagas;

/** How a saga is; what needs an operator comes first. The names are stored. */
public enum SagaStatus {
  /** A step that has no way back got no good answer for 72 hours, and is no longer sent. */
  PARKED,
  /** A step has failed ten times or more, and is still tried. */
  FAILING,
  /** Its steps are being undone. */
  TURNING_BACK,
  /** Its steps are being done or confirmed. */
  RUNNING,
  /** All steps are done. */
  COMPLETE,
  /** No step has left an effect. */
  UNDONE;

  /** False once the saga has ended. */
  public boolean isOpen() {
    return this != COMPLETE && this != UNDONE;
  }
}

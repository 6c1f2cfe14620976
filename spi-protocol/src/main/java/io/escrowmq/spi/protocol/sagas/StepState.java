package io.escrowmq.spi.protocol.sagas;

/** The state of a saga step. The names are stored. */
public enum StepState {
  /** The step has not been reached. */
  WAITING,
  /** The step has no command and is skipped. */
  LEFT_OUT,
  /** The step's command has been requested from the application that defines the saga. */
  COMPOSING,
  /** The step's command was sent. */
  DOING,
  /**
   * The pivot (the step that cannot be undone) did not reply in time. Its service has been asked to
   * report that the step is done, or else to block the step permanently. After a rewind of the
   * store, also an earlier step whose service has been asked whether the step is still done.
   */
  SETTLING,
  /** The step has taken effect. */
  DONE,
  /** The step's service has refused the command, so the step has no effect and never will. */
  REFUSED,
  /** All steps are done, and this step has been asked to finalize its reservation. */
  CONFIRMING,
  /** The step's reservation is final. */
  CONFIRMED,
  /** The step has been asked to undo its effect, if any. */
  UNDOING,
  /** The step no longer has an effect. */
  UNDONE
}

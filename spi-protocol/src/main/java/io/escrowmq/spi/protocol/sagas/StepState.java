package io.escrowmq.spi.protocol.sagas;

/** How far a step of a saga is. The names are stored. */
public enum StepState {
  /** Its turn has not come, or never did. */
  WAITING,
  /** It has no command. */
  LEFT_OUT,
  /** The application that defines the saga is asked for its command. */
  COMPOSING,
  /** Its command was sent. */
  DOING,
  /** The pivot has not answered in time, and is asked to say "done" or to close for good. */
  SETTLING,
  /** It has its effect. */
  DONE,
  /** It has no effect, and will have none. */
  REFUSED,
  /** All steps are done, and this one is told to make its reservation final. */
  CONFIRMING,
  /** Its reservation is final. */
  CONFIRMED,
  /** It is told to take its effect back, if it has one. */
  UNDOING,
  /** It has no effect any more. */
  UNDONE
}

package io.escrowmq.streams;

/** What becomes of an event whose functions or formats have failed three times. */
public enum OnPoison {
  /** Its task is parked until an operator resumes it. Other tasks go on, and nothing is lost. */
  STOP,
  /**
   * It becomes a dead letter of the application's group, which can be sent again. A timer is no
   * message: its task is parked.
   */
  DEAD_LETTER,
  /** It is only counted. */
  SKIP
}

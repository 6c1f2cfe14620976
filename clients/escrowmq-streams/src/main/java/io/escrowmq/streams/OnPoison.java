package io.escrowmq.streams;

/** The handling of an event for which a function or format has failed three times. */
public enum OnPoison {
  /**
   * Parks (stops) the event's task until an operator resumes the task. Other tasks continue, and
   * nothing is lost.
   */
  STOP,
  /**
   * Turns the event into a dead letter of the application's consumer group, which can be resent. A
   * timer is not a message, so a failing timer parks its task; see {@link Stream#isolateFailures}.
   */
  DEAD_LETTER,
  /** Skips the event and counts it as failed. */
  SKIP
}

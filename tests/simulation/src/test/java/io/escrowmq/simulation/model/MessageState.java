package io.escrowmq.simulation.model;

/** The states of an accepted message in one group. The message is in exactly one of them. */
public enum MessageState {
  /** The message waits for its first delivery, for a retry, or as a resent dead letter. */
  WAITING,
  IN_FLIGHT,
  FINISHED,
  FILTERED,
  /** A compacted topic has a newer value of the message's key. */
  SUPERSEDED,
  DEAD,
  /** An operator has moved the group past the message. */
  SKIPPED,
  /** A rule has deleted the unfinished message, which the broker must report. */
  DELETED
}

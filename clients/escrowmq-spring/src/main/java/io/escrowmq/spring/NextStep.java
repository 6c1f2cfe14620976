package io.escrowmq.spring;

/** What becomes of a message on which a listener failed. */
public enum NextStep {
  /** It is delivered again, after a pause. */
  RETRY,
  /** It goes to the group's dead letters, where people find it. */
  DEAD_LETTER,
  /** It counts as worked on, and nobody hears of it any more. */
  DONE
}

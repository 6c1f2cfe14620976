package io.escrowmq.saga;

/**
 * The result of answering or refusing a step whose function has called {@link
 * StepCall#answerLater}.
 */
public enum AnswerOutcome {
  /** The step was waiting, and takes this answer or refusal when the transaction commits. */
  ACCEPTED,
  /** The step already has the same answer or refusal. Nothing has changed. */
  REPEATED,
  /** The step is already done with another answer, which remains in force. */
  CONFLICTING,
  /** The step has been refused or undone, for example after its timeout. Nothing has changed. */
  TOO_LATE
}

package io.escrowmq.saga;

import java.util.Objects;

/**
 * Thrown by a step that says no for good: the hotel is full. What it has written is rolled back,
 * and the saga turns back. Every other exception is a failure, after which the step is tried again;
 * so is this one after the pivot, and in an undo or a confirmation.
 */
public class StepRefused extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** With the reason that {@link SagaEnd} tells. */
  public StepRefused(String reason) {
    super(Objects.requireNonNull(reason, "reason"));
  }
}

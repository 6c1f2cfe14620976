package io.escrowmq.saga;

import java.util.Objects;

/**
 * Thrown by a step to refuse permanently, for example because the hotel is full. The step's writes
 * are rolled back, and the saga's earlier steps are undone. The refusal also counts if it is the
 * cause of another exception. Any other exception is a failure, after which the step is retried.
 * After the pivot, and in an undo or a confirmation, refusing is impossible, so {@code StepRefused}
 * is an ordinary failure there.
 */
public class StepRefused extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Creates a refusal with the reason that {@link SagaEnd} reports. */
  public StepRefused(String reason) {
    super(Objects.requireNonNull(reason, "reason"));
  }
}

package io.escrowmq.spring;

import io.escrowmq.saga.StepCall;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a method that compensates a {@link SagaStep}, in a transaction like the step's. It receives
 * the command and, if it has parameters for them, the step's result and a {@link StepCall}. It
 * cannot reject the command: it is retried until it succeeds.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Undo {
  /** The name of the step. */
  String value();

  /**
   * Whether the method undoes both a reservation and a complete effect, and distinguishes them by
   * {@link StepCall#reserved}. Needed in a release that adds or removes the step's {@link Confirm}
   * method: otherwise, undoing a step that the other release executed fails.
   */
  boolean acrossVersions() default false;
}

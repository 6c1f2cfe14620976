package io.escrowmq.spring;

import io.escrowmq.saga.Step;
import io.escrowmq.saga.StepCall;
import io.escrowmq.saga.StepRefused;
import io.escrowmq.saga.StepRetryPolicy;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a method that executes a saga step. The first parameter is the command; another may be a
 * {@link StepCall}. The return value is the step's result. The method runs in a transaction with a
 * row of the table {@code escrow_step}, so its effects in that database happen exactly once. It
 * throws {@link StepRefused} to reject the command; after any other exception it is retried.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface SagaStep {
  /** The value of {@link #attempts} that sets no limit. */
  int UNLIMITED_ATTEMPTS = -1;

  /** The name of the step, which is also its topic and its consumer group. */
  String value();

  /** How the step is undone. */
  Undoing undo() default Undoing.BY_METHOD;

  /** Whether the step's effect is outside the database; see {@link Step#outside}. */
  boolean outside() default false;

  /**
   * Set to false for an {@link #outside} step whose methods write nothing to the database. They
   * then occupy no connection; see {@link Step#outsideWithoutTransaction}.
   */
  boolean transactional() default true;

  /** The number of commands that an instance processes concurrently. */
  int concurrency() default 8;

  /**
   * The number of failed attempts after which the step is refused; see {@link
   * StepRetryPolicy#attempts}. Default: the step is retried until its timeout.
   */
  int attempts() default UNLIMITED_ATTEMPTS;

  /** The attempts as a string, which may contain placeholders. */
  String attemptsString() default "";

  /**
   * The delays after failures of the step, its undo and its confirmation: {@code "1s, 30s, 5m"}.
   * The last delay also applies to all later failures. May contain placeholders. Default: doubling
   * from 1 s to 5 minutes.
   */
  String backOff() default "";

  /**
   * The limit for one call of the step, its undo or its confirmation, such as {@code "10s"}; see
   * {@link StepRetryPolicy#attemptTimeout}. May contain placeholders. Default: one day.
   */
  String attemptTimeout() default "";

  /**
   * The exception types that refuse the step like {@link StepRefused}, also when they are the cause
   * of another exception.
   */
  Class<? extends Throwable>[] refuseOn() default {};

  /**
   * The exception types that mean that a dependency is down; see {@link StepRetryPolicy#pauseOn}.
   */
  Class<? extends Throwable>[] pauseOn() default {};

  /**
   * The limit for the commands of all instances together, such as {@code "5/s"}, {@code "100/m"} or
   * {@code "1000/h"}. May contain placeholders. Default: none.
   */
  String rate() default "";

  /** How a step is undone. */
  enum Undoing {
    /** By the {@link Undo} method with the step's name. */
    BY_METHOD,
    /** The step's effect may remain when the saga is rolled back. */
    NOTHING,
    /**
     * The step cannot be undone, so it must be the pivot or follow it. The step refuses a saga that
     * places it earlier.
     */
    IMPOSSIBLE
  }
}

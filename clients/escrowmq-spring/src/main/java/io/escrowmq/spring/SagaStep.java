package io.escrowmq.spring;

import io.escrowmq.saga.Step;
import io.escrowmq.saga.StepCall;
import io.escrowmq.saga.StepRefused;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.aot.hint.annotation.Reflective;

/**
 * A method that does a step of sagas. Its first parameter is the command; another may be a {@link
 * StepCall}. What it returns is its answer. It runs in a transaction with a row of the table {@code
 * escrow_step}, so its effects in that database happen once. It throws {@link StepRefused} to say
 * no; after any other exception it is tried again.
 */
@Documented
@Reflective(ListenerHints.class)
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface SagaStep {
  /** The name of the step, and so of its topic and its consumer group. */
  String value();

  /** How it is taken back. */
  Undoing undo() default Undoing.BY_METHOD;

  /** True if its effect is not in the database: see {@link Step#outside}. */
  boolean outside() default false;

  /** How many commands an instance works on at a time. */
  int concurrency() default 8;

  /** How a step is taken back. */
  enum Undoing {
    /** By the method that has {@link Undo} with its name. */
    BY_METHOD,
    /** Its effect may stay when the saga turns back. */
    NOTHING,
    /** It is the pivot or comes after it, and refuses a saga that has it elsewhere. */
    IMPOSSIBLE
  }
}

package io.escrowmq.spring;

import io.escrowmq.saga.StepCall;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.aot.hint.annotation.Reflective;

/**
 * A method that takes the effect of a {@link SagaStep} back, in a transaction as that has. It gets
 * the command, and if it has parameters for them, the step's answer and a {@link StepCall}. It
 * cannot refuse: it is tried until it succeeds.
 */
@Documented
@Reflective(ListenerHints.class)
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Undo {
  /** The name of the step. */
  String value();
}

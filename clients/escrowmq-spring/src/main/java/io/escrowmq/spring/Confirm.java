package io.escrowmq.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.aot.hint.annotation.Reflective;

/**
 * A method that makes what a {@link SagaStep} has reserved final, when all steps of the saga are
 * done. It is called as an {@link Undo} is.
 */
@Documented
@Reflective(ListenerHints.class)
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Confirm {
  /** The name of the step. */
  String value();
}

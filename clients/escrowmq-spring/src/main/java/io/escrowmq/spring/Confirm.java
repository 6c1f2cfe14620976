package io.escrowmq.spring;

import io.escrowmq.spring.internal.messages.ListenerHints;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.aot.hint.annotation.Reflective;

/**
 * Marks a method that finalizes the reservation of a {@link SagaStep} once all steps of the saga
 * have completed. It is called in the same way as an {@link Undo} method.
 */
@Documented
@Reflective(ListenerHints.class)
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Confirm {
  /** The name of the step. */
  String value();
}

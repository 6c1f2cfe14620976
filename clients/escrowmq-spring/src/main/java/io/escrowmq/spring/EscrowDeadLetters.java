package io.escrowmq.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.aot.hint.annotation.Reflective;

/**
 * A method that receives what a listener has given up: the messages as they were, with the same
 * parameters as a method with {@link EscrowListener}. They stay among the group's dead letters,
 * where operators can send them again.
 *
 * <p>The method has the group {@code GROUP-dead-letters}. If it fails, it has 16 attempts of its
 * own, with the usual pauses; then the message becomes a dead letter of that group.
 */
@Documented
@Reflective(ListenerHints.class)
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface EscrowDeadLetters {

  /** The listener's group. May have placeholders. */
  String of();

  /** As {@link EscrowListener#once}. */
  boolean once() default true;
}

package io.escrowmq.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a method that receives the dead letters of a listener: the original messages, with the same
 * parameters as an {@link EscrowListener} method. The messages remain among the group's dead
 * letters as handled: a resend or an offset reset leaves them out, unless the operator passes
 * {@code --handled}. {@link IncomingMessage#exceptionClass} and {@link
 * IncomingMessage#exceptionMessage} describe the failure.
 *
 * <p>In the listener's application, the method also writes the listener's inbox row, so that only
 * one of the two methods takes effect for a message, also after a restore of the broker.
 *
 * <p>The method consumes as the group {@code GROUP-dead-letters}. If it fails, it has 16 attempts
 * of its own, with the default delays; the message then becomes a dead letter of that group.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface EscrowDeadLetters {

  /**
   * The group of the listener. May contain placeholders. For a listener of another application that
   * has {@link EscrowListener#formerGroups}, use the first of those names.
   */
  String of();

  /** See {@link EscrowListener#once}. */
  boolean once() default true;
}

package io.escrowmq.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks the method that deletes everything that a listener has written, so that {@code mq group
 * rebuild} can process all stored messages again. The method has no parameters, and belongs to the
 * listener's bean.
 *
 * <p>One instance calls the method, after all have stopped the listener, in a transaction that also
 * empties the group's inbox. A failed call is repeated. The listener needs checkpoints, and a
 * database without tenants.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface OnRebuild {

  /** The group of the listener. May contain placeholders. */
  String value();
}

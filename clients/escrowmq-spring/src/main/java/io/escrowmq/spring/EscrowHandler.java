package io.escrowmq.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a method that receives the messages of one payload type, in a class with {@link
 * EscrowListener}. The methods of the class share one consumer group, so an ordered listener
 * receives events of several types in order. Each method has the parameters and the transaction of
 * a listener method.
 *
 * <p>The type of a message is its header {@value #TYPE_HEADER}, or else its tag. The tag also
 * decides if no method receives that type and the tag is a declared name. A method for {@code
 * Event<Deposit>} does not receive an {@code Event<Withdrawal>}. Names are only compared; no class
 * is loaded by them. A message for which there is no method fails like a payload that cannot be
 * converted.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface EscrowHandler {

  /** The header in which {@link EscrowTemplate} sends the payload's {@link TypeName}. */
  String TYPE_HEADER = "ESCROW_TYPE";

  /**
   * The names of the types, or the binary names of the senders' classes, that the method receives.
   * Default: the {@link TypeName} of the payload parameter's class, and those of its subclasses if
   * it is sealed.
   */
  String[] types() default {};

  /** Whether the method receives the messages for which no other method exists. */
  boolean isDefault() default false;

  /**
   * Declares the name under which a payload class is sent and received. Default: its simple name.
   */
  @Documented
  @Retention(RetentionPolicy.RUNTIME)
  @Target(ElementType.TYPE)
  @interface TypeName {
    /** The name, for example {@code refund.completed}. */
    String value();
  }
}

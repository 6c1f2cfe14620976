package io.escrowmq.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.aot.hint.annotation.Reflective;

/**
 * A method that receives messages. Its first parameter is the payload: {@code byte[]}, {@code
 * String}, or what the application's JSON mapper reads. Others may be an {@link IncomingMessage},
 * {@code @Header} and what else {@code org.springframework.messaging} knows. If the method throws,
 * the message is delivered again, later each time, and ends as a dead letter ({@link
 * EscrowDeadLetters}). What it returns answers {@link OutgoingMessage#request}.
 *
 * <p>In an application with a database the method runs in a transaction, and what it does there
 * happens once, however often the message is delivered.
 *
 * <p>Texts may have placeholders: {@code "${billing.topic}"}.
 */
@Documented
@Reflective(ListenerHints.class)
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface EscrowListener {

  /** Of {@link #attempts}: nobody named a number. */
  int DEFAULT_ATTEMPTS = -1;

  /** Of {@link #concurrency}: nobody named a number. */
  int DEFAULT_CONCURRENCY = -1;

  /** Where messages come from; several topics with commas between them. */
  String topic();

  /**
   * The consumer group: each message goes to one of its members. Different listeners have different
   * groups.
   */
  String group();

  /** Tags with {@code ||} between them, or all. */
  String tags() default "*";

  /** Instead of tags, a condition on headers: {@code "amount > 100 and region = 'EU'"}. */
  String sql() default "";

  /**
   * Whether the effects in the database happen once; false for at least once. True needs the table
   * {@code escrow_inbox}, and counts only if the application has a database.
   */
  boolean once() default true;

  /** Receives messages of one ordering key one after the other, in the order of their sending. */
  boolean ordered() default false;

  /**
   * Every running instance receives each message that is sent while it runs. There is no inbox
   * then, and a message on which the method fails does not come again.
   */
  boolean broadcast() default false;

  /**
   * Most messages in one call: the payload is a {@code List} if this is more than 1, of payloads or
   * of {@code Message<payload>}. All of them are one transaction. If it fails, each gets one of its
   * own, so that a message that cannot be worked on stops no other.
   */
  int batch() default 1;

  /** How many calls there are at once in this process. Default: 8. */
  int concurrency() default DEFAULT_CONCURRENCY;

  /** The same as a text with placeholders. */
  String concurrencyString() default "";

  /**
   * Deliveries before a message becomes a dead letter, at least 1. Default: 16; an ordered listener
   * never gives up, because later messages of the ordering key would overtake the lost one.
   */
  int attempts() default DEFAULT_ATTEMPTS;

  /** The same as a text with placeholders. */
  String attemptsString() default "";

  /**
   * How long after one another a message is delivered again: {@code "1s, 30s, 5m"}; the last pause
   * is also that of all later deliveries. Default: 10 s at first, later more; 1 s if ordered.
   */
  String backOff() default "";

  /**
   * Failures after which a message is a dead letter at once; also if they are a cause of others.
   */
  Class<? extends Throwable>[] notRetried() default {};

  /**
   * Name of the bean that decides what becomes of a message on which the method failed. Default:
   * the only {@link ReceiveErrorHandler} that there is, if any.
   */
  String errorHandler() default "";

  /** "false" if it receives nothing before {@link EscrowListeners#resume} is called. */
  String autoStartup() default "";
}

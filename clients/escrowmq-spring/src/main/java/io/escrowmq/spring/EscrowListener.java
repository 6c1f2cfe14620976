package io.escrowmq.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a method that receives messages. The first parameter is the payload: {@code byte[]}, {@code
 * String}, or any type that the application's JSON mapper can read. Further parameters may be an
 * {@link IncomingMessage}, a {@code @Header}, or anything else that {@code
 * org.springframework.messaging} supports. If the method throws, the message is redelivered with
 * increasing delays, and finally becomes a dead letter ({@link EscrowDeadLetters}). Later messages
 * with its ordering key wait. A {@link io.escrowmq.light.RetryAfter} uses up no attempt. The return
 * value is the reply to {@link OutgoingMessage#request}.
 *
 * <p>In an application with a database, the method runs in a transaction, and its effects in that
 * database happen exactly once, however often the message is delivered. The transaction has the
 * isolation level, timeout and manager of the method's {@code @Transactional}. A declaration that
 * cannot be honoured, or an asynchronous method, causes a {@link SetupException} at startup.
 *
 * <p>On a class, the annotation declares one listener that passes each message to the {@link
 * EscrowHandler} method for its payload type.
 *
 * <p>String attributes may contain placeholders: {@code "${billing.topic}"}.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.TYPE})
public @interface EscrowListener {

  /** The value of {@link #attempts} that selects the default. */
  int DEFAULT_ATTEMPTS = -1;

  /** The value of {@link #concurrency} that selects the default. */
  int DEFAULT_CONCURRENCY = -1;

  /** The topic, or several topics separated by commas. */
  String topic();

  /**
   * The consumer group; each message goes to one of its members. Each listener needs its own group.
   */
  String group();

  /**
   * The earlier names of the {@link #group}, oldest first. The listener continues the group of the
   * first name, with its offsets, retries, dead letters, inbox rows and checkpoints, so instances
   * with either name can run together. Brokers, permissions and metrics keep the first name, which
   * must therefore stay in this list. An entry may have several names, separated by commas.
   */
  String[] formerGroups() default {};

  /**
   * The groups whose place this new group takes on its topics, and whose messages it is meant to
   * process again. Without this or {@link #formerGroups}, such a change stops the start. The
   * entries can be removed once the application has started with them.
   */
  String[] replacedGroups() default {};

  /** The tags to receive, separated by {@code ||}. Default: all. */
  String tags() default "*";

  /** A filter on headers, as an alternative to tags: {@code "amount > 100 and region = 'EU'"}. */
  String sql() default "";

  /**
   * Whether the effects in the database happen exactly once; false for at least once. True requires
   * the table {@code escrow_inbox}, and applies only if the application has a database.
   */
  boolean once() default true;

  /**
   * Whether the messages of a queue that have no ordering key are also received one at a time, and
   * failures are retried without a limit. Messages with the same ordering key are always received
   * in send order, unless {@link #unordered} is set.
   */
  boolean ordered() default false;

  /** Whether ordering keys are ignored, so that later messages may overtake earlier ones. */
  boolean unordered() default false;

  /**
   * Whether later messages with the same ordering key wait for a dead letter, although the listener
   * has given up through {@link #attempts}, {@link #notRetried} or an error handler. They always
   * wait for other dead letters, until the letter is resent, handled or purged.
   */
  boolean keyWaits() default false;

  /**
   * Whether every running instance receives each message that is sent while it runs. No inbox is
   * used, and a message on which the method fails is not redelivered.
   */
  boolean broadcast() default false;

  /**
   * Whether the listener receives the most urgent messages of a topic with {@code
   * message.type=PRIORITY} first. The listener then leases single messages (POP) instead of reading
   * by queue, so all instances of the group must have the same value. An ordering key keeps its
   * order only within a priority. Excludes {@link #ordered} and {@link #broadcast}.
   */
  boolean byPriority() default false;

  /**
   * The maximum number of messages per call. Above 1, the payload is a {@code List} of payloads or
   * of {@code Message<payload>}. The whole batch is one transaction. If it fails, each message is
   * retried in its own transaction, so that a poison message does not block the others.
   */
  int batch() default 1;

  /**
   * Whether the calls for up to 16 waiting messages may share one database transaction, which saves
   * commits. The listener never waits for more messages. If the transaction fails, its messages run
   * one by one, and only a message that fails again loses an attempt.
   *
   * <p>Requires {@link #once} and a method for single messages. Every interceptor must be a {@link
   * TransactionSharingInterceptor}. The method should be short and should change only the database.
   * Calls run singly above READ COMMITTED, and after a call has registered a transaction callback.
   */
  boolean shareTransaction() default false;

  /** The number of concurrent calls in this process. Default: 8. */
  int concurrency() default DEFAULT_CONCURRENCY;

  /** The concurrency as a string, which may contain placeholders. */
  String concurrencyString() default "";

  /**
   * The number of deliveries before a message becomes a dead letter, at least 1. Later messages
   * with the same ordering key then continue, unless {@link #keyWaits} is set. Default: 16, after
   * which the key waits; unlimited with {@link #ordered}.
   */
  int attempts() default DEFAULT_ATTEMPTS;

  /** The attempts as a string, which may contain placeholders. */
  String attemptsString() default "";

  /**
   * The delays between deliveries: {@code "1s, 30s, 5m"}. The last delay also applies to all later
   * deliveries. Default: 10 s at first, then increasing; 1 s if ordered.
   */
  String backOff() default "";

  /**
   * The exception types that make a message a dead letter immediately, also when they are the cause
   * of another exception.
   */
  Class<? extends Throwable>[] notRetried() default {};

  /**
   * The exception types that mean that a dependency is down, also as the cause of another
   * exception. The listener then pauses, and repeats one message until it succeeds. No attempt is
   * used up.
   */
  Class<? extends Throwable>[] pauseOn() default {};

  /**
   * The limit for the calls of all instances together, such as {@code "5/s"}, {@code "100/m"} or
   * {@code "1000/h"}. Default: none.
   */
  String rate() default "";

  /**
   * The limit for one call, such as {@code "2m"}. The call's transactions are then aborted, its
   * thread is interrupted, and the attempt has failed. Default: the timeout of the method's
   * {@code @Transactional}, or else 30 minutes.
   */
  String timeout() default "";

  /**
   * The name of the bean that decides the next step for a message on which the method failed.
   * Default: the only {@link ReceiveErrorHandler} bean, if there is one.
   */
  String errorHandler() default "";

  /** Set to "false" to receive nothing until {@link EscrowListeners#resume} is called. */
  String autoStartup() default "";
}

package io.escrowmq.spring;

/**
 * Sees every message before it is sent, also within a transaction, and may add to it. Beans of this
 * type are called in their {@code @Order}. Thread-safe. Answers of listeners do not pass here.
 */
@FunctionalInterface
public interface SendInterceptor {

  /**
   * Adds to a message, or refuses it by an exception, which the sender gets.
   *
   * @param message with everything that is known of it so far; not to be sent from here
   * @param payload as the application gave it
   */
  void beforeSend(OutgoingMessage message, Object payload);
}

package io.escrowmq.spring;

/**
 * Sees every message before it is sent, also within a transaction, and may add attributes. Beans of
 * this type are called in their {@code @Order}. The replies of listeners are not intercepted.
 * Thread-safe.
 */
@FunctionalInterface
public interface SendInterceptor {

  /**
   * Adds attributes to a message, or rejects it by throwing an exception, which the sender
   * receives.
   *
   * @param message the message with its attributes so far; must not be sent from this method
   * @param payload the payload as the application passed it
   */
  void beforeSend(OutgoingMessage message, Object payload);
}

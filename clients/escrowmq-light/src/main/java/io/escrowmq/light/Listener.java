package io.escrowmq.light;

/**
 * Processes the messages that a {@link Subscription} receives. Called by several threads
 * concurrently.
 *
 * @param <T> a message or a list of messages
 */
@FunctionalInterface
public interface Listener<T> {

  /**
   * Returning normally acknowledges the message; throwing causes a later redelivery. A message may
   * also be redelivered if its acknowledgement was lost in a crash or an outage.
   */
  void handle(T received) throws Exception;
}

package io.escrowmq.spring;

/**
 * Like {@link ReceiveErrorHandler}, but with the official client's message type. An application
 * that accesses the message needs {@code escrowmq-client}. Thread-safe.
 */
@FunctionalInterface
public interface ListenerErrorHandler {

  /**
   * Returns the next step; {@link FailedDelivery#usual} is the step that would apply without this
   * bean.
   */
  NextStep failed(FailedDelivery delivery);
}

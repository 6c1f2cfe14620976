package io.escrowmq.spring;

/**
 * As a {@link ReceiveErrorHandler}, with the official client's message: an application that looks
 * at it needs {@code escrowmq-client}. Thread-safe.
 */
@FunctionalInterface
public interface ListenerErrorHandler {

  /** What happens next; {@link FailedDelivery#usual} is what would happen without this bean. */
  NextStep failed(FailedDelivery delivery);
}

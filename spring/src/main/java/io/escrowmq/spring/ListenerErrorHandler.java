package io.escrowmq.spring;

/**
 * A {@link ReceiveErrorHandler} that gets the official client's message. An application that looks
 * at it needs {@code escrowmq-client}.
 */
@FunctionalInterface
public interface ListenerErrorHandler extends ReceiveErrorHandler {

  /** What happens next; {@link FailedDelivery#usual} is what would happen without this bean. */
  NextStep failed(FailedDelivery delivery);

  @Override
  // Both are one kind of bean. And without its class, no code can look at the message.
  @SuppressWarnings({"FunctionalInterfaceMethodChanged", "NullAway"})
  default NextStep handle(ReceiveError error) {
    return failed(
        new FailedDelivery(
            error.group(),
            OfficialClient.IS_THERE ? error.message().official().message() : null,
            error.attempt(),
            error.failure(),
            error.usual()));
  }
}

package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Consumption without queue ownership: any member can lease messages, and acknowledges each one. A
 * message that is not acknowledged in time is redelivered, and becomes a dead letter after the
 * group's last attempt. Thread-safe.
 *
 * <p>Methods may block for I/O before returning a stage, so call them on virtual threads. Waiting
 * for messages occupies no thread. Stages may complete on any thread, and only after the result has
 * reached the store's configured durability.
 */
public interface PopServices {

  /** Leases messages to this consumer. Returns no messages if none arrives within the wait time. */
  CompletionStage<PopAnswer> pop(PopRequest request);

  /**
   * Acknowledges messages.
   *
   * @return one outcome per delivery, in the same order
   */
  CompletionStage<List<Delivery.Outcome>> ack(String consumerGroup, List<Delivery> deliveries);

  /**
   * Makes the message visible to the group after the given time, counted from this call. A time of
   * 0 returns the message and leaves the backoff to the group's {@link RetryPolicy}; with {@link
   * RetryPolicy#LEVELS}, the message is visible immediately.
   *
   * @param invisibleMs milliseconds, not negative; the broker's own limits also apply
   */
  CompletionStage<Changed> changeInvisible(
      String consumerGroup, Delivery delivery, long invisibleMs);

  /**
   * Like {@link #changeInvisible}, for a message on which the consumer has failed. With a time of 0
   * and {@link RetryPolicy#LEVELS}, the broker's delay levels apply. After the group's last
   * attempt, one write ends the lease and stores a dead letter with the failure.
   */
  default CompletionStage<Changed> reportFailure(
      String consumerGroup, Delivery delivery, long invisibleMs, ConsumerFailure failure) {
    return changeInvisible(consumerGroup, delivery, invisibleMs);
  }

  /**
   * Whether this pop would find messages, waiting if the request allows it. Leases nothing. If very
   * many messages do not match the filter, the result may be true before a match is known; the
   * following pop then skips those messages.
   */
  CompletionStage<Boolean> hasMessages(PopRequest request);

  /** Returns the messages that a pop would find, without leasing them. Never waits. */
  CompletionStage<PopAnswer> peek(PopRequest request);

  /**
   * Returns the number of the group's requests that are waiting for messages of the topic.
   *
   * @param queue counts the requests for this queue; {@link PopRequest#ANY_QUEUE} counts the
   *     requests for any queue
   */
  int waiting(String consumerGroup, String topic, int queue);

  /** Returns the settings that determine whether a group consumes a topic by POP or by pull. */
  RequestModes modes();

  /** Returns the operations that extend leases and move popped messages to the dead letters. */
  default PopLeases leases() {
    throw new UnsupportedOperationException(
        "this server does not support lease operations on popped messages");
  }

  /**
   * The result of a lease change.
   *
   * @param lease the new lease, which later requests about the message must use; the old lease if
   *     nothing changed
   */
  record Changed(Delivery.Outcome outcome, PopLease lease) {}
}

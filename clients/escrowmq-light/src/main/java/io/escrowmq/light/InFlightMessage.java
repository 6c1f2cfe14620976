package io.escrowmq.light;

import io.escrowmq.light.internal.FailureSummary;
import io.escrowmq.light.internal.MessageView;
import java.time.Duration;
import java.util.Optional;

/**
 * A message that a subscription has fetched. The message is settled exactly once: by {@link
 * #acknowledge}, {@link #drop}, {@link #redeliverNow} or a successful {@link #retryLater}. Accessed
 * by one thread at a time, except for lease renewals.
 */
interface InFlightMessage {

  MessageView message();

  ServerChannel broker();

  /** Returns the end of the message's queue when this client began to read the queue. */
  default long firstNewOffset() {
    return Received.Origin.UNKNOWN_OFFSET;
  }

  /** Returns false if the message may have been delivered to another consumer in the meantime. */
  boolean isValid();

  /**
   * Called before the message is passed to the listener. Returns false if the message must not be
   * processed.
   */
  default boolean begin() {
    return isValid();
  }

  /** Extends the message's lease. Does nothing for pulled messages. Does not block. */
  default void renew(Duration time) {}

  /** Like {@link #renew}, but waits briefly for the response, which updates {@link #isValid}. */
  default void confirm(Duration time) {}

  /** Called before the message is sent back for a retry or as a dead letter. */
  default void beforeSendBack() {}

  /** Acknowledges the message as processed. */
  void acknowledge();

  /** Abandons the message without a request; the broker redelivers it later. */
  void drop();

  /** Returns the message for immediate redelivery. */
  default void redeliverNow() {
    drop();
  }

  /**
   * Schedules redelivery after the given backoff, or after the default backoff. May block on the
   * broker.
   *
   * @return false if the broker did not take the message back; the message is then still in flight
   */
  boolean retryLater(int attempt, Optional<Duration> pause, FailureSummary failure);
}

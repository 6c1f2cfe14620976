package io.escrowmq.spi.protocol.messages;

import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageFormat;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * A message that is leased to a consumer. A message that is not acknowledged is redelivered when
 * the lease expires. After a redelivery, calls on this instance have no effect and return {@code
 * STALE}. Calls may block for I/O before returning a stage, so make them on virtual threads.
 *
 * @param attempt the number of deliveries to the group, including this one
 * @param delivery identifies this delivery, for protocols whose clients refer to it later
 */
public record PushedMessage(
    PlainMessage message,
    int attempt,
    Delivery delivery,
    String consumerGroup,
    PopServices popping,
    Details details) {

  /**
   * The metadata of a message.
   *
   * @param uniqueId the id assigned by the producer; empty if there is none
   * @param bornAtMs the send time, in milliseconds since the epoch
   * @param compressed whether the body is still compressed by the producer, with zlib, LZ4 or
   *     Zstandard
   */
  public record Details(String uniqueId, long bornAtMs, boolean compressed) {

    public static Details of(Message stored) {
      return new Details(
          stored.uniqueKey().orElse(""),
          stored.bornTimeMs(),
          (stored.systemFlag() & MessageFormat.FLAG_COMPRESSED) != 0);
    }
  }

  /** Acknowledges the message. */
  public CompletionStage<Delivery.Outcome> ack() {
    return popping.ack(consumerGroup, List.of(delivery)).thenApply(List::getFirst);
  }

  /**
   * Asks the broker to redeliver the message after the given delay. With a zero delay, the group's
   * retry policy applies.
   */
  public CompletionStage<Delivery.Outcome> retry(Duration after) {
    return popping
        .changeInvisible(consumerGroup, delivery, after.toMillis())
        .thenApply(PopServices.Changed::outcome);
  }

  /**
   * Extends the lease to the given time, counted from this call, for all messages of the same pop
   * response.
   */
  public CompletionStage<Delivery.Outcome> extend(Duration time) {
    return popping
        .leases()
        .hold(consumerGroup, List.of(delivery), time.toMillis())
        .thenApply(List::getFirst);
  }

  /** Moves the message to the group's dead letters. */
  public CompletionStage<Delivery.Outcome> dead() {
    return popping.leases().giveUp(consumerGroup, delivery);
  }
}

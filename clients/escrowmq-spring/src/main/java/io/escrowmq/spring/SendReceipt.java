package io.escrowmq.spring;

import io.escrowmq.light.Sent;
import java.util.Optional;

/**
 * What is known of a message when it has been sent.
 *
 * @param messageId what listeners get as {@code messageId}, and what a search on the servers finds
 * @param place where the message is stored. Empty within a transaction, because it has no place
 *     before the commit, and before its time of delivery
 */
public record SendReceipt(String messageId, Optional<Place> place) {

  /**
   * The place of a message.
   *
   * @param broker name of the broker
   * @param queue number of the topic's queue there
   * @param offset the message's number in that queue
   */
  public record Place(String broker, int queue, long offset) {}

  static SendReceipt of(MessageDraft message, Sent sent) {
    return new SendReceipt(
        sent.id(),
        message.deliverAt() == null
            ? Optional.of(new Place(sent.broker(), sent.queue(), sent.offset()))
            : Optional.empty());
  }
}

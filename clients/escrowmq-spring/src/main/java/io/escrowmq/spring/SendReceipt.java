package io.escrowmq.spring;

import java.util.Optional;

/**
 * The result of a send.
 *
 * @param messageId the id that listeners receive as {@code messageId}, and by which the servers can
 *     find the message
 * @param place where the message is stored. Empty within a transaction and for a delayed message,
 *     because a message has no location before the commit or its delivery time
 */
public record SendReceipt(String messageId, Optional<Place> place) {

  /**
   * The location of a message.
   *
   * @param broker the name of the broker
   * @param queue the number of the topic's queue on that broker
   * @param offset the message's offset in that queue
   */
  public record Place(String broker, int queue, long offset) {}
}

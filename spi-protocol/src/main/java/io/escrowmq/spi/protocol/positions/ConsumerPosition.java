package io.escrowmq.spi.protocol.positions;

import io.escrowmq.spi.storage.QueueId;

/**
 * An offset that a consumer is about to pull or to commit.
 *
 * @param reader the client id of the consumer's pulls, or the connection's id if they have none
 * @param incarnation the incarnation in which the consumer reached the offset; empty for a consumer
 *     that knows no incarnations, and continues at an offset from an earlier connection
 * @param sentBackUntil the offset after the last message that the group may have sent back for a
 *     retry or as a dead letter; 0 if there is none, or if it is unknown
 */
public record ConsumerPosition(
    String reader,
    String consumerGroup,
    QueueId queue,
    long offset,
    String incarnation,
    long sentBackUntil) {
  public ConsumerPosition(
      String reader, String consumerGroup, QueueId queue, long offset, String incarnation) {
    this(reader, consumerGroup, queue, offset, incarnation, 0);
  }
}

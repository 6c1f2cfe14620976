package io.escrowmq.broker.recovery;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.QueueId;

/**
 * A stored message that one group does not receive, because its delivery could create money.
 *
 * @param topic the topic from which the group receives the message; a retry is stored in another
 * @param storedAtMs milliseconds since the epoch
 * @param stamp names the outbox batch that brought the message; empty if there is none
 */
public record QuarantinedMessage(
    String group,
    String messageId,
    String topic,
    String keys,
    QueueId queue,
    long offset,
    long storedAtMs,
    String stamp,
    Reason reason) {

  /** The reason why a message is quarantined. */
  public enum Reason {
    /**
     * An earlier message with the same ordering key is quarantined, and its sender's state is
     * unknown.
     */
    KEY_ORDER,
    /** The sender's relay has not shown yet whether its database still has the transaction. */
    SENDER_UNKNOWN,
    /** The sender's database has lost the transaction. */
    NO_TRANSACTION
  }

  public QuarantinedMessage {
    keys = RecoveryRows.bounded(keys);
  }

  public QuarantinedMessage withReason(Reason changed) {
    return new QuarantinedMessage(
        group, messageId, topic, keys, queue, offset, storedAtMs, stamp, changed);
  }

  public void writeTo(ByteWriter out) {
    out.text(group)
        .text(messageId)
        .text(topic)
        .text(keys)
        .text(queue.topic())
        .number(queue.queue())
        .number(offset)
        .number(storedAtMs)
        .text(stamp)
        .text(reason.name());
  }

  public static QuarantinedMessage read(ByteReader in) {
    return new QuarantinedMessage(
        in.text(),
        in.text(),
        in.text(),
        in.text(),
        new QueueId(in.text(), in.count()),
        in.number(),
        in.number(),
        in.text(),
        RecoveryRows.constant(in, Reason.class));
  }
}

package io.escrowmq.broker.forwarding;

import io.escrowmq.spi.storage.Message;

/**
 * An admitted message for a queue of the given shard.
 *
 * @param deliverAtMs the delivery time, or {@link DeliveryTimes#NOW}
 */
public record ForwardedMessage(int shard, Message message, long deliverAtMs) {}

package io.escrowmq.light.internal.receiving;

import io.escrowmq.light.internal.KeyOrder;
import io.escrowmq.light.internal.MessageView;
import io.escrowmq.light.internal.QueueName;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the messages that run one after another.
 *
 * @param origin the topic of an ordering key, or the queue of messages without a key
 * @param key empty for messages without a key
 */
public record OrderScope(Object origin, String key) {

  /** Returns the scope of a message, or null if the message may run beside any other. */
  public static @Nullable OrderScope of(
      KeyOrder order, String topic, String broker, MessageView message, String key) {
    if (!order.appliesTo(key)) {
      return null;
    }
    return new OrderScope(
        key.isEmpty() ? new QueueName(message.topic(), broker, message.queue()) : topic, key);
  }
}

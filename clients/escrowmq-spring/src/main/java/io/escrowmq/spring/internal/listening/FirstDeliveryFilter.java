package io.escrowmq.spring.internal.listening;

import io.escrowmq.inbox.checkpoint.DerivedIds;
import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.internal.messages.ReceivedMessage;
import java.util.List;

/**
 * Selects the messages that a listener's group cannot have received before. Their inbox rows may be
 * written after the method.
 */
record FirstDeliveryFilter(ListenerConfig config) {

  /** The broker's stamp on the messages of an outbox, whose relay stores each batch once. */
  private static final String OUTBOX_STAMP = "DUP_INFO";

  /** A relay sends a row again only after a restore or a failover, which takes longer. */
  private static final long MAX_RELAY_DELAY_MS = 3_000;

  boolean accepts(List<IncomingMessage> messages) {
    // The client repeats the messages of a failed batch, some of which may have been committed.
    // Without a second attempt, a broken connection must show before the method is called.
    return config.deliveryMode().batch() == 1
        && !config.deliveryMode().shareTransaction()
        && config.listenerRetryPolicy().maxAttempts() > 1
        && isFirstDelivery(ReceivedMessage.of(messages.get(0)).received());
  }

  private static boolean isFirstDelivery(Received message) {
    return message.isFirstRead()
        && message.property(OUTBOX_STAMP).isPresent()
        && Wire.stored(message).storeMs() - message.sentAt().toEpochMilli() < MAX_RELAY_DELAY_MS
        && !DerivedIds.isDerived(message.id()); // a listener's replay repeats such ids
  }
}

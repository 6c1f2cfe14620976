package io.escrowmq.spi.protocol.tracing;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import java.util.Optional;

/**
 * The metadata that a span reports about a message whose trace is sampled. The body, the keys and
 * the other properties are left out on purpose, because they are the application's data.
 *
 * @param context the producer's context, which has the sampled flag
 * @param id the message id; empty if the message has none
 * @param bodyBytes the size of the body as it was sent
 */
public record TracedMessage(TraceContext context, QueueId queue, String id, int bodyBytes) {

  /**
   * Longer message ids are truncated, because producers choose the ids, and spans that wait for
   * export must not fill the heap.
   */
  private static final int MAX_ID_LENGTH = 128;

  public TracedMessage {
    id = id.length() > MAX_ID_LENGTH ? id.substring(0, MAX_ID_LENGTH) : id;
  }

  /** Extracts the metadata; empty unless the message has a valid context with the sampled flag. */
  public static Optional<TracedMessage> of(Message message) {
    return sampledContext(message.propertiesText())
        .map(context ->
            new TracedMessage(
                context, message.queueId(), message.uniqueKey().orElse(""), message.bodyLength()));
  }

  /** Returns the context in a message's properties, if it is valid and has the sampled flag. */
  public static Optional<TraceContext> sampledContext(String propertiesText) {
    return TraceContext.of(name -> MessageProperties.find(propertiesText, name).orElse(null))
        .filter(TraceContext::isSampled);
  }
}

package io.escrowmq.spi.storage;

import java.nio.ByteBuffer;
import java.util.Map;

/**
 * A message that an application has inserted into an {@link IntakeTable}.
 *
 * @param id increases with every row, but a lower id may become visible after a higher one
 * @param orderingKey messages with the same key keep their order; empty for none
 * @param deliverAtMs the earliest delivery time, in milliseconds since the epoch; 0 for immediate
 *     delivery
 * @param enqueuedAtMs when the application wrote the row, in milliseconds since the epoch
 * @param properties the message's properties, including {@code KEYS} and {@code TAGS}
 * @param body the body, from the buffer's position to its limit
 * @param defect a human-readable reason why the row is not a valid message; empty if the row is
 *     valid
 */
public record IntakeRow(
    long id,
    String topic,
    String orderingKey,
    long deliverAtMs,
    long enqueuedAtMs,
    Map<String, String> properties,
    ByteBuffer body,
    String defect) {}

package io.escrowmq.broker.masking;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.stream.coordinator.LateEvents;
import java.nio.ByteBuffer;

/**
 * Recognizes the late events that an SQL job or a stream application writes to its topic {@code
 * NAME-late}, which its author does not name. Stateless.
 */
final class LateRows {

  /**
   * The member with the columns. All are masked, because a query may have renamed a masked field,
   * or derived a column from it.
   */
  static final String COLUMNS = "row";

  private static final String BODY_PREFIX = "{\"step\":";

  private LateRows() {}

  /** Distinguishes a late event from the messages of an application's topic with a similar name. */
  static boolean isLate(Message message) {
    ByteBuffer body = message.body();
    return isStreamEvent(message)
        || (body.remaining() >= BODY_PREFIX.length()
            && body.slice(body.position(), BODY_PREFIX.length()).equals(UTF_8.encode(BODY_PREFIX)));
  }

  /** Whether the whole body is a late event, whose fields may have other names than its input's. */
  static boolean isStreamEvent(Message message) {
    return message.property(LateEvents.STORE_PROPERTY).isPresent();
  }
}

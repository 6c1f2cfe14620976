package io.escrowmq.broker.masking;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.storage.Message;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Recognizes the rows that an SQL job writes to its topic {@code JOB-late}, which no script names.
 * Stateless.
 */
final class LateRows {

  /**
   * The member with the columns. All are masked, because a query may have renamed a masked field,
   * or derived a column from it.
   */
  static final String COLUMNS = "row";

  private static final String TOPIC_SUFFIX = "-late";
  private static final String BODY_PREFIX = "{\"step\":";

  private LateRows() {}

  /** Returns the job whose late rows would be in this topic. */
  static Optional<String> jobOf(String topic) {
    return topic.endsWith(TOPIC_SUFFIX)
        ? Optional.of(topic.substring(0, topic.length() - TOPIC_SUFFIX.length()))
        : Optional.empty();
  }

  /** Distinguishes a late row from the messages of an application's topic with a similar name. */
  static boolean hasLateRowBody(Message message) {
    ByteBuffer body = message.body();
    return body.remaining() >= BODY_PREFIX.length()
        && body.slice(body.position(), BODY_PREFIX.length()).equals(UTF_8.encode(BODY_PREFIX));
  }
}

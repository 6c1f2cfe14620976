package io.escrowmq.broker.topics;

import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import java.time.Duration;
import java.util.Optional;

/**
 * The settings of a compacted topic.
 *
 * @param minLag the minimum age of a message before it is compacted
 * @param tombstoneRetention the minimum time for which a tombstone stays after compaction has
 *     removed the earlier messages of its key
 */
public record CompactionPolicy(KeySource keySource, Duration minLag, Duration tombstoneRetention) {

  /** The property that marks a tombstone, for clients that cannot send an empty body. */
  public static final String TOMBSTONE = "TOMBSTONE";

  /** The property that holds a message's compaction key. */
  public enum KeySource {
    /** KEYS or the ordering key, whichever the message has. If it has both, they must be equal. */
    ANY,
    /** The whole value of the property KEYS, as in RocketMQ 5. */
    KEYS,
    /** The ordering key, which stream tables use. */
    ORDERING_KEY;

    /**
     * Extracts the compaction key from a message's properties text; empty if the key is missing or
     * ambiguous. Compaction keeps every message without a key.
     */
    public Optional<String> keyOf(String properties) {
      return switch (this) {
        case KEYS -> nonEmpty(properties, MessageProperties.KEYS);
        case ORDERING_KEY -> nonEmpty(properties, PropertyNames.ORDERING_KEY);
        case ANY -> {
          Optional<String> keys = nonEmpty(properties, MessageProperties.KEYS);
          Optional<String> orderingKey = nonEmpty(properties, PropertyNames.ORDERING_KEY);
          boolean ambiguous =
              keys.isPresent() && orderingKey.isPresent() && !keys.equals(orderingKey);
          yield ambiguous ? Optional.empty() : keys.or(() -> orderingKey);
        }
      };
    }
  }

  /** Whether the message deletes its key. */
  public static boolean isTombstone(Message message) {
    return message.bodyLength() == 0
        || message.property(TOMBSTONE).filter("true"::equalsIgnoreCase).isPresent();
  }

  private static Optional<String> nonEmpty(String properties, String name) {
    return MessageProperties.find(properties, name).filter(value -> !value.isEmpty());
  }
}

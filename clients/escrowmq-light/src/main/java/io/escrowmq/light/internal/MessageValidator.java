package io.escrowmq.light.internal;

import java.nio.charset.StandardCharsets;
import java.time.Duration;

/**
 * Refuses messages that no broker would accept, while the sender's transaction can still roll back.
 * Each method throws an {@link IllegalArgumentException} with the cause and the remedy.
 */
public final class MessageValidator {
  /**
   * The largest body that a server accepts. It has no setting, so that an application can apply it
   * while no server is reachable.
   */
  public static final int MAX_BODY_BYTES = 4 << 20;

  /** The protocol's limit of 32,767 bytes, less the id and the properties that a broker adds. */
  private static final int MAX_PROPERTY_BYTES = 32_500;

  private static final int MAX_BYTES_PER_CHAR = 3;

  private static final Duration MAX_DELAY = Duration.ofDays(365);

  private MessageValidator() {}

  /** Checks the rules for every message. */
  public static void check(String topic, int bodyBytes) {
    require(
        TopicNames.isValid(topic) || TopicNames.isGroupTopic(topic),
        "a topic's name has 1 to 127 letters, digits, - and _, and no dots; rename the topic");
    if (bodyBytes > MAX_BODY_BYTES) {
      throw new IllegalArgumentException(
          "the body exceeds the servers' limit of "
              + MAX_BODY_BYTES
              + " bytes; store the data elsewhere and send a reference");
    }
  }

  /**
   * Checks the additional rules for a message in a database transaction.
   *
   * @param properties the message's properties in the format of {@link PropertyCodec}
   */
  public static void checkTransactional(String properties, long nowMs) {
    require(
        properties.length() <= MAX_PROPERTY_BYTES / MAX_BYTES_PER_CHAR
            || properties.getBytes(StandardCharsets.UTF_8).length <= MAX_PROPERTY_BYTES,
        "the tag, keys and headers exceed "
            + MAX_PROPERTY_BYTES
            + " bytes; move data into the body");
    require(
        properties.indexOf(0) < 0, "the tag, a key or a header contains U+0000; encode the text");
    require(
        PropertyCodec.find(properties, PropertyCodec.IDEMPOTENCY_KEY).isEmpty(),
        "messages in a transaction cannot have idempotency keys; use a unique constraint");
    long deliverAtMs =
        PropertyCodec.find(properties, PropertyCodec.DELIVER_AT).map(Long::parseLong).orElse(nowMs);
    long delayMs =
        PropertyCodec.find(properties, PropertyCodec.DELAY_MS)
            .map(Long::parseLong)
            .orElse(deliverAtMs - nowMs);
    require(
        delayMs <= MAX_DELAY.toMillis(),
        "the delivery time is more than 365 days ahead; choose an earlier time");
  }

  private static void require(boolean valid, String problem) {
    if (!valid) {
      throw new IllegalArgumentException(problem);
    }
  }
}

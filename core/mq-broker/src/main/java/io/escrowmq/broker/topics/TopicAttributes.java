package io.escrowmq.broker.topics;

import io.escrowmq.broker.messages.PropertyScan;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.TopicConfig;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The topic attributes that the broker interprets (source of names and values: Apache RocketMQ
 * 5.x). Other attributes are only stored.
 */
public final class TopicAttributes {

  /** The type of messages that the topic accepts. */
  public static final String MESSAGE_TYPE = "message.type";

  /** The topic's retention in whole hours, or -1 for the store's retention. */
  public static final String RESERVE_TIME = "reserve.time";

  private static final String NORMAL = "NORMAL";
  private static final String FIFO = "FIFO";
  private static final String DELAY = "DELAY";
  private static final String TRANSACTION = "TRANSACTION";

  /**
   * The known message types. The newer ones are stored and reported, so that newer tools work, but
   * they are not enforced.
   */
  private static final List<String> TYPES =
      List.of("UNSPECIFIED", NORMAL, FIFO, DELAY, TRANSACTION, "MIXED", "PRIORITY", "LITE");

  private static final long NO_LIMIT = -1;
  private static final long MAX_HOURS = Duration.ofDays(36_500).toHours();

  private TopicAttributes() {}

  public static void check(TopicConfig topic) {
    String type = topic.attributes().get(MESSAGE_TYPE);
    if (type != null && !TYPES.contains(type)) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "topic " + topic.name() + " cannot have " + MESSAGE_TYPE + "=" + type,
          "Use one of " + String.join(", ", TYPES) + ".");
    }
    String hours = topic.attributes().get(RESERVE_TIME);
    if (hours != null && hours(hours) == null) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "topic " + topic.name() + " cannot have " + RESERVE_TIME + "=" + hours,
          "Use whole hours from 1 to " + MAX_HOURS + ", or -1 for the store's retention.");
    }
  }

  /** Returns the topic's own retention, if it has one. */
  public static Optional<Duration> reserveTime(TopicConfig topic) {
    String text = topic.attributes().get(RESERVE_TIME);
    Long hours = text == null ? null : hours(text);
    return hours == null || hours == NO_LIMIT
        ? Optional.empty()
        : Optional.of(Duration.ofHours(hours));
  }

  /**
   * Rejects a message whose type the topic does not accept. A FIFO topic also accepts NORMAL
   * messages, because the producer chooses the queue and need not supply an ordering key. A DELAY
   * topic also accepts NORMAL messages, because a message that is already due needs no delay.
   */
  public static void checkKind(TopicConfig topic, PropertyScan scan) {
    String type = topic.attributes().get(MESSAGE_TYPE);
    if (type == null) {
      return;
    }
    String kind = kindOf(scan);
    boolean fits =
        switch (type) {
          case NORMAL, TRANSACTION -> kind.equals(type);
          case FIFO, DELAY -> kind.equals(type) || kind.equals(NORMAL);
          default -> true;
        };
    if (!fits) {
      throw new BrokerException(
          ErrorCode.MESSAGE_ILLEGAL,
          "topic %s accepts only %s messages (%s), but this message is %s"
              .formatted(topic.name(), type, MESSAGE_TYPE, kind),
          "Send the message to a topic of that type, or set this topic's "
              + MESSAGE_TYPE
              + " to MIXED, which accepts all types.");
    }
  }

  public static boolean isTransactionTopic(TopicConfig topic) {
    return TRANSACTION.equals(topic.attributes().get(MESSAGE_TYPE));
  }

  private static String kindOf(PropertyScan scan) {
    if (scan.isTransactional()) {
      return TRANSACTION;
    }
    if (scan.hasDelay()) {
      return DELAY;
    }
    return scan.hasOrderingKey() ? FIFO : NORMAL;
  }

  private static @Nullable Long hours(String text) {
    try {
      long hours = Long.parseLong(text.strip());
      return hours == NO_LIMIT || (hours >= 1 && hours <= MAX_HOURS) ? hours : null;
    } catch (NumberFormatException _) {
      return null;
    }
  }
}

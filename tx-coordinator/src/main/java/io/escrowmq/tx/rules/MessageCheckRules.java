package io.escrowmq.tx.rules;

import io.escrowmq.spi.protocol.transactions.CheckRulesDesk.Rules;
import io.escrowmq.spi.storage.Message;
import java.time.Duration;
import java.util.Optional;

/**
 * One message's overrides of the rules of its topic, group and cluster; -1 means no override.
 *
 * @param intervalSeconds the interval between check-backs
 * @param limit the number of check-backs before the transaction is given up; 0 for no limit
 * @param maxAgeSeconds the age at which the transaction is given up
 */
public record MessageCheckRules(int intervalSeconds, int limit, int maxAgeSeconds) {

  public static final MessageCheckRules NONE = new MessageCheckRules(-1, -1, -1);

  public static final String INTERVAL = "EMQ_CHECK_INTERVAL_IN_SECONDS";
  public static final String LIMIT = "EMQ_CHECK_LIMIT";
  public static final String MAX_AGE = "EMQ_CHECK_MAX_AGE_IN_SECONDS";

  /**
   * The common prefix of the three property names, for a fast check: most messages have none of
   * them.
   */
  private static final String PROPERTY_PREFIX = "EMQ_CHECK_";

  private static final int MAX_SECONDS = (int) Duration.ofDays(3650).toSeconds();

  /**
   * Reads the overrides from the message's properties. Values that are not numbers in range are
   * ignored.
   */
  public static MessageCheckRules of(Message message) {
    if (!message.propertiesText().contains(PROPERTY_PREFIX)) {
      return NONE;
    }
    return new MessageCheckRules(
        number(message.property(INTERVAL), 1, MAX_SECONDS),
        number(message.property(LIMIT), 0, Integer.MAX_VALUE),
        number(message.property(MAX_AGE), 1, MAX_SECONDS));
  }

  public CheckRules appliedTo(CheckRules rules) {
    if (equals(NONE)) {
      return rules;
    }
    return rules.changedBy(
        new Rules(
            Optional.empty(),
            seconds(intervalSeconds),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            limit < 0 ? Optional.empty() : Optional.of(limit),
            seconds(maxAgeSeconds)));
  }

  private static Optional<Duration> seconds(int value) {
    return value < 0 ? Optional.empty() : Optional.of(Duration.ofSeconds(value));
  }

  private static int number(Optional<String> text, int min, int max) {
    if (text.isEmpty()) {
      return -1;
    }
    try {
      int value = Integer.parseInt(text.get().strip());
      return value >= min && value <= max ? value : -1;
    } catch (NumberFormatException _) {
      // As with RocketMQ's CHECK_IMMUNITY_TIME_IN_SECONDS, a value that is not a number is ignored.
      return -1;
    }
  }
}

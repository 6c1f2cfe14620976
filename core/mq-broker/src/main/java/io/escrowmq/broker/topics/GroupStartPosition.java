package io.escrowmq.broker.topics;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.messages.EpochTimes;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueId;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The position at which a group starts in a topic that it has not read. The position is a time and
 * never "the end", because each shard starts the group at another moment, and a late shard would
 * skip messages.
 *
 * @param timeMs the group receives the messages stored since this time; 0 for all messages
 */
public record GroupStartPosition(long timeMs) {
  /** The attribute with {@link #EARLIEST}, {@link #DEFAULT} or a time in ISO 8601. */
  public static final String ATTRIBUTE = "start.from";

  public static final String EARLIEST = "earliest";
  public static final String DEFAULT = "default";

  public static final GroupStartPosition OLDEST = new GroupStartPosition(0);

  private static final long MAX_CLOCK_SKEW_MS = 60_000;

  /** Reads the position of a group, which may be missing. An invalid value is treated as absent. */
  public static Optional<GroupStartPosition> of(@Nullable GroupConfig group) {
    return Optional.ofNullable(group)
        .map(it -> it.attributes().get(ATTRIBUTE))
        .flatMap(GroupStartPosition::parse);
  }

  /** Returns empty unless the text is {@link #EARLIEST} or a time. */
  public static Optional<GroupStartPosition> parse(String text) {
    try {
      long timeMs = text.equals(EARLIEST) ? 0 : Instant.parse(text).toEpochMilli();
      return Optional.of(new GroupStartPosition(Math.max(0, timeMs)));
    } catch (DateTimeParseException | ArithmeticException _) {
      return Optional.empty();
    }
  }

  /**
   * Returns the attribute's value for an operator's input: a time in ISO 8601, or a word as it is.
   *
   * @throws BrokerException if the input starts with a digit, and is not a time
   */
  public static String attributeOf(String input) {
    return parse(input).isEmpty() && input.matches("\\d.*")
        ? new GroupStartPosition(EpochTimes.parseMs("startFrom", input)).text()
        : input;
  }

  public boolean isEarliest() {
    return timeMs == 0;
  }

  /** Returns the offset of this position in a queue. Blocks. */
  public long in(MessageLog log, QueueId queue) {
    return isEarliest() ? log.bounds(queue).min() : log.offsetAt(queue, timeMs);
  }

  /** Returns the value of the attribute. */
  public String text() {
    return isEarliest() ? EARLIEST : Instant.ofEpochMilli(timeMs).toString();
  }

  /** Rejects a value that is invalid, or further in the future than the servers' clocks differ. */
  static void check(GroupConfig group, long nowMs) {
    String text = group.attributes().getOrDefault(ATTRIBUTE, DEFAULT);
    if (!text.equals(DEFAULT)
        && parse(text).filter(it -> it.timeMs <= nowMs + MAX_CLOCK_SKEW_MS).isEmpty()) {
      throw BrokerExceptions.invalidParameter(
          "group " + group.name() + " cannot start from '" + text + "'",
          "Use earliest, default, or a past time such as 2026-01-01T00:00:00Z. './mq group update' also takes latest, for the current time.");
    }
  }
}

package io.escrowmq.broker.settings;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;

/**
 * The numbered delays of RocketMQ clients (source: {@code messageDelayLevel} of Apache RocketMQ
 * 4.x/5.x). Level 0 and below mean no delay; levels above the last are treated as the last.
 */
public final class DelayLevels {

  /** The default levels, which all clients assume. */
  public static final String DEFAULT_TEXT =
      "1s 5s 10s 30s 1m 2m 3m 4m 5m 6m 7m 8m 9m 10m 20m 30m 1h 2h";

  /**
   * The level of the first retry. A message that is sent back for the n-th time waits for level 2 +
   * n.
   */
  public static final int RETRY_BASE = 3;

  /**
   * A send-back level at or above this value is a delay in milliseconds, which lets a consumer
   * choose any delay.
   */
  public static final int MILLISECONDS = 1_000;

  private final long[] delaysMs;

  public DelayLevels(List<Duration> delays) {
    this.delaysMs = delays.stream().mapToLong(Duration::toMillis).toArray();
  }

  /** Parses space-separated numbers, each with the unit s, m, h or d. */
  public static List<Duration> parse(String text) {
    return Arrays.stream(text.split(" ", -1)).map(DelayLevels::parseOne).toList();
  }

  public int count() {
    return delaysMs.length;
  }

  /** Returns the delay of a level in milliseconds, or 0 for no delay. */
  public long delayMs(int level) {
    if (level <= 0 || delaysMs.length == 0) {
      return 0;
    }
    return delaysMs[Math.min(level, delaysMs.length) - 1];
  }

  private static Duration parseOne(String word) {
    int unitAt = word.length() - 1;
    long count = Long.parseLong(word.substring(0, unitAt));
    return switch (word.charAt(unitAt)) {
      case 's' -> Duration.ofSeconds(count);
      case 'm' -> Duration.ofMinutes(count);
      case 'h' -> Duration.ofHours(count);
      case 'd' -> Duration.ofDays(count);
      default -> throw new IllegalArgumentException("a delay must end with s, m, h or d: " + word);
    };
  }
}

package io.escrowmq.tables.internal;

import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A journal row that an instance commits before the keys of a period rely on it. A journal that
 * lacks the row for such a key was copied or restored from an earlier time.
 *
 * @param instance the digits of the instance in its keys
 */
public record SenderMark(String instance, long fromMs, long toMs) {
  static final String PREFIX = "sender";

  private static final int TIME_DIGITS = 11;
  private static final Pattern ROW =
      Pattern.compile(PREFIX + "([0-9a-f]{6})-([0-9a-f]{11})-([0-9a-f]{11})");

  /** Returns empty for another key, which an application may have chosen. */
  static Optional<SenderMark> parse(String key) {
    Matcher parts = ROW.matcher(key);
    return parts.matches()
        ? Optional.of(
            new SenderMark(
                parts.group(1),
                HexFormat.fromHexDigitsToLong(parts.group(2)),
                HexFormat.fromHexDigitsToLong(parts.group(3))))
        : Optional.empty();
  }

  public String key() {
    HexFormat hex = HexFormat.of();
    return PREFIX
        + instance
        + "-"
        + hex.toHexDigits(fromMs, TIME_DIGITS)
        + "-"
        + hex.toHexDigits(toMs, TIME_DIGITS);
  }

  public boolean covers(long timeMs) {
    return fromMs <= timeMs && timeMs <= toMs;
  }

  public boolean isExtensionOf(SenderMark other) {
    return instance.equals(other.instance) && fromMs == other.fromMs && toMs > other.toMs;
  }
}

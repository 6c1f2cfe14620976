package io.escrowmq.spi.protocol.messages;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses and validates the timestamps in requests to EscrowMQ's own APIs. Requests of RocketMQ's
 * clients are not validated. Stateless.
 *
 * <p>A time given in seconds or microseconds by mistake is also a valid number of milliseconds, so
 * the ranges that only a wrong unit produces are rejected: 1970 to March 1973, and the years after
 * 9999. The conventional values for "the beginning" (up to 1) and "the end" ({@link
 * Long#MAX_VALUE}) are accepted.
 */
public final class EpochTimes {

  /**
   * The smallest plausible time. Read as milliseconds it is March 1973; read as seconds, the year
   * 5138.
   */
  private static final long MIN_MS = 100_000_000_000L;

  /** The end of the year 9999 in every time zone. */
  private static final long MAX_MS = Instant.parse("+10000-01-02T00:00:00Z").toEpochMilli();

  private static final int MAX_SHOWN_CHARS = 60;
  private static final Pattern DIGITS = Pattern.compile("[0-9]+");

  private static final String REMEDY =
      "Use ISO-8601 with Z or an offset, such as 2026-11-23T08:30:00Z or 2026-11-23 09:30+01:00,"
          + " or a whole number of milliseconds since the epoch.";

  private static final Pattern DATE = Pattern.compile("\\d{4}-\\d\\d-\\d\\d");
  private static final Pattern AGE = Pattern.compile("(\\d{1,9})([smhd])");

  private EpochTimes() {}

  /**
   * Parses a time that selects stored data, such as the start of a search. Accepts the forms of
   * {@link #parseMs}, a date (midnight in UTC), {@code now}, and an age such as {@code 90s}, {@code
   * 30m}, {@code 12h} or {@code 7d}.
   *
   * @param name the name of the parameter, for the error message
   * @param nowMs the time from which an age counts back
   * @throws BrokerException if the text has none of these forms
   */
  public static long parseQueryMs(String name, String text, long nowMs) {
    Matcher age = AGE.matcher(text);
    if (age.matches()) {
      Duration duration = Duration.parse((age.group(2).equals("d") ? "P" : "PT") + text);
      return Math.max(0, nowMs - duration.toMillis());
    }
    return text.equals("now")
        ? nowMs
        : parseMs(
            name,
            DATE.matcher(text).matches() ? text + "T00:00:00Z" : text,
            REMEDY
                + " A date such as 2026-11-23 means midnight in UTC, and an age such as 30m, 12h or 7d counts back from now.");
  }

  /**
   * Parses a date with a time and a zone, such as {@code 2027-03-28T08:30:00Z} or {@code 2027-03-28
   * 09:30+01}, or milliseconds since the epoch. A space may stand for the plus sign of the offset.
   *
   * @param name the name of the parameter, for the error message
   * @return milliseconds since the epoch
   * @throws BrokerException if the text is not a time, or {@link #checkMs} refuses the time
   */
  public static long parseMs(String name, String text) {
    return parseMs(name, text, REMEDY);
  }

  private static long parseMs(String name, String text, String remedy) {
    String plain = text.strip();
    try {
      return checkMs(
          name,
          DIGITS.matcher(plain).matches()
              ? Long.parseLong(plain)
              : DateTimeParser.parse(plain).toEpochMilli());
    } catch (NumberFormatException | DateTimeException | ArithmeticException e) {
      String shown = text.substring(0, Math.min(text.length(), MAX_SHOWN_CHARS));
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "'%s' is not a time: %s (%s)"
              .formatted(
                  name,
                  shown.replaceAll("\\p{Cntrl}", "?"),
                  e instanceof DateTimeException ? e.getMessage() : "it is out of range"),
          remedy,
          e);
    }
  }

  /**
   * Validates a time in milliseconds since the epoch, and returns the time unchanged.
   *
   * @param name the name of the parameter, for the error message
   * @throws BrokerException if the number is plausible only in another unit
   */
  public static long checkMs(String name, long ms) {
    if (ms > 1 && ms < MIN_MS) {
      throw wrongUnit(name, ms, "seconds, or a duration", "Multiply seconds by 1000.");
    }
    if (ms > MAX_MS && ms != Long.MAX_VALUE) {
      throw wrongUnit(
          name,
          ms,
          "microseconds or nanoseconds",
          "Divide microseconds by 1000, nanoseconds by 1000000.");
    }
    return ms;
  }

  private static BrokerException wrongUnit(String name, long ms, String unit, String conversion) {
    return new BrokerException(
        ErrorCode.INVALID_PARAMETER,
        "'%s' is %s milliseconds since the epoch, which is %s; the number looks like %s"
            .formatted(name, ms, Instant.ofEpochMilli(ms), unit),
        "Give the time in milliseconds since the epoch. " + conversion);
  }
}

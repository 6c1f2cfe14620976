package io.escrowmq.server.files;

import io.escrowmq.codec.TextFileReader;
import java.time.Duration;
import java.util.Locale;
import java.util.regex.Pattern;
import org.springframework.format.annotation.DurationFormat;
import org.springframework.format.datetime.standard.DurationFormatterUtils;

/**
 * Parses human-readable durations such as {@code 500ms}, {@code 10 s}, {@code 1h30m} and {@code
 * 7d}.
 */
public final class DurationParser {

  private static final long MAX_DAYS = 1_000_000_000;

  /** A unit and its surrounding whitespace. One group has Spring's abbreviation. */
  private static final Pattern UNIT =
      Pattern.compile("\\s*(?:(d)ays?|(h)ours?|(m)in(?:utes?)?|(s)ec(?:onds?)?|([a-z]+))\\s*");

  private DurationParser() {}

  /**
   * Parses a duration, also in the form {@code PT1H30M}. Case and whitespace are ignored.
   *
   * @throws IllegalArgumentException if the text is not a duration, or a number other than 0 has no
   *     unit; the message lists the units
   */
  public static Duration parse(String text) {
    String plain = TextFileReader.strip(text).toLowerCase(Locale.ROOT);
    if (plain.matches("0+")) {
      return Duration.ZERO;
    }
    if (plain.matches("[+-]?\\d+")) {
      throw new IllegalArgumentException(
          "'%1$s' has no unit: write %1$sms, %1$ss, %1$sm, %1$sh or %1$sd".formatted(plain));
    }
    try {
      String compact = UNIT.matcher(plain).replaceAll("$1$2$3$4$5");
      // Spring would also accept a negative duration, and read "+" as 0.
      Duration duration =
          compact.matches("\\+?(\\d+[a-z]+)+")
              ? DurationFormatterUtils.parse(compact, DurationFormat.Style.COMPOSITE)
              : DurationFormatterUtils.parse(plain, DurationFormat.Style.ISO8601);
      if (duration.abs().toDays() <= MAX_DAYS) {
        return duration;
      }
    } catch (IllegalArgumentException | ArithmeticException _) {
      // Reported below, because the parser's own message is not helpful.
    }
    throw new IllegalArgumentException(
        "'"
            + text
            + "' is not a duration: write a whole number followed by ms, s, m, h or d, for"
            + " example 500ms, 72h or 1h30m");
  }

  /**
   * Like {@link #parse}, for the age at which data is deleted or given up.
   *
   * @throws IllegalArgumentException also for a text such as {@code 120M}, which can mean months
   */
  public static Duration parseAge(String text) {
    if (canMeanMonths(text)) {
      throw new IllegalArgumentException(
          "M can mean months or minutes: write days, as in 90d, or a small m for minutes");
    }
    return parse(text);
  }

  /** Whether the text has only the unit {@code M}, which {@link #parse} reads as minutes. */
  public static boolean canMeanMonths(String text) {
    return TextFileReader.strip(text).matches("\\+?\\d+\\s*M");
  }
}

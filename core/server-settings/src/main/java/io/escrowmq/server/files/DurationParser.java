package io.escrowmq.server.files;

import io.escrowmq.codec.TextFileReader;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses human-readable durations such as {@code 500ms}, {@code 10 s}, {@code 1h30m} and {@code
 * 7d}.
 */
public final class DurationParser {

  private static final Pattern NUMBER = Pattern.compile("[+-]?\\d+");
  private static final Pattern PART = Pattern.compile("(\\d+)\\s*(\\p{L}+)\\s*");
  private static final long MAX_DAYS = 1_000_000_000;

  /** The units, in the order in which a text must use them: largest first. */
  private static final List<Unit> UNITS =
      List.of(
          new Unit(ChronoUnit.DAYS, List.of("d", "day", "days")),
          new Unit(ChronoUnit.HOURS, List.of("h", "hour", "hours")),
          new Unit(ChronoUnit.MINUTES, List.of("m", "min", "minute", "minutes")),
          new Unit(ChronoUnit.SECONDS, List.of("s", "sec", "second", "seconds")),
          new Unit(ChronoUnit.MILLIS, List.of("ms")),
          new Unit(ChronoUnit.MICROS, List.of("us")),
          new Unit(ChronoUnit.NANOS, List.of("ns")));

  private record Unit(ChronoUnit length, List<String> names) {}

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
    if (NUMBER.matcher(plain).matches()) {
      throw new IllegalArgumentException(
          "'%1$s' has no unit: write %1$sms, %1$ss, %1$sm, %1$sh or %1$sd".formatted(plain));
    }
    try {
      Duration duration =
          plain.matches("[+-]?p.*") ? Duration.parse(plain.toUpperCase(Locale.ROOT)) : sum(plain);
      if (duration.abs().toDays() <= MAX_DAYS) {
        return duration;
      }
    } catch (DateTimeException | ArithmeticException | NumberFormatException _) {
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

  private static Duration sum(String plain) {
    Duration sum = Duration.ZERO;
    int smallest = -1;
    Matcher part = PART.matcher(plain.startsWith("+") ? plain.substring(1) : plain);
    while (part.lookingAt()) {
      int unit = unit(part.group(2));
      if (unit <= smallest) {
        throw new DateTimeException("a unit is unknown, repeated or out of order");
      }
      smallest = unit;
      sum = sum.plus(Duration.of(Long.parseLong(part.group(1)), UNITS.get(unit).length()));
      part.region(part.end(), part.regionEnd());
    }
    if (smallest < 0 || part.regionStart() < part.regionEnd()) {
      throw new DateTimeException("expected only numbers with units");
    }
    return sum;
  }

  /** Returns the unit's index in {@code UNITS}, or -1 for an unknown name. */
  private static int unit(String name) {
    for (int i = 0; i < UNITS.size(); i++) {
      if (UNITS.get(i).names().contains(name)) {
        return i;
      }
    }
    return -1;
  }
}

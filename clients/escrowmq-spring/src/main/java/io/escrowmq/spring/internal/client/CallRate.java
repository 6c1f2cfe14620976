package io.escrowmq.spring.internal.client;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The attribute {@code rate} of a listener or step: at most {@code calls} in each period. */
public record CallRate(int calls, Duration per) {

  private static final Pattern FORMAT =
      Pattern.compile(
          "(\\d[\\d_]{0,11}(?:\\.\\d{1,9})?)\\s*(?:(?:call|req|request|msg|message)s?\\s*)?"
              + "(?:/|per\\s)\\s*(\\d{0,9})\\s*([a-z]+)");

  private static final Duration MAX_PERIOD = Duration.ofHours(12);

  /**
   * Reads a text such as {@code 5/s}, {@code 100 per minute}, {@code 0.5/s} or {@code 3 calls/10s}.
   *
   * @throws IllegalArgumentException with the reason why the text is no rate
   */
  public static CallRate parse(String text) {
    Matcher parts = FORMAT.matcher(text.strip().toLowerCase(Locale.ROOT));
    if (!parts.matches()) {
      throw invalid(text, "is not a number of calls, a slash and a unit of time");
    }
    BigDecimal calls = new BigDecimal(parts.group(1).replace("_", ""));
    long units = parts.group(2).isEmpty() ? 1 : Long.parseLong(parts.group(2));
    if (calls.signum() == 0 || calls.compareTo(BigDecimal.valueOf(Integer.MAX_VALUE)) > 0) {
      throw invalid(text, "must allow more than 0 calls, and at most " + Integer.MAX_VALUE);
    }
    // A fraction becomes fewer calls in a shorter period, or one call in a longer one.
    int whole = Math.max(1, calls.intValue());
    BigDecimal periodMs =
        BigDecimal.valueOf(unit(text, parts.group(3)).toMillis() * units)
            .multiply(BigDecimal.valueOf(whole))
            .divide(calls, 0, RoundingMode.CEILING);
    if (units == 0 || periodMs.compareTo(BigDecimal.valueOf(MAX_PERIOD.toMillis())) > 0) {
      throw invalid(text, "must have a period of more than 0, and at most 12 hours");
    }
    return new CallRate(whole, Duration.ofMillis(periodMs.longValueExact()));
  }

  private static Duration unit(String text, String unit) {
    return switch (unit) {
      case "ms" -> Duration.ofMillis(1);
      case "s", "sec", "secs", "second", "seconds" -> Duration.ofSeconds(1);
      case "m", "min", "mins", "minute", "minutes" -> Duration.ofMinutes(1);
      case "h", "hr", "hrs", "hour", "hours" -> Duration.ofHours(1);
      default -> throw invalid(text, "has the unit '" + unit + "', and not s, m or h");
    };
  }

  private static IllegalArgumentException invalid(String text, String problem) {
    return new IllegalArgumentException("the rate '" + text + "' " + problem);
  }
}

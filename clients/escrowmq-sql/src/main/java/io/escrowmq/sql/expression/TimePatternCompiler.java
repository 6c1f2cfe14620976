package io.escrowmq.sql.expression;

import io.escrowmq.sql.row.SqlValues;
import io.escrowmq.sql.row.Timestamps;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalQueries;
import java.util.Arrays;
import java.util.Locale;
import java.util.Objects;
import java.util.function.ToLongFunction;

/**
 * Compiles the patterns of DATE_FORMAT and TO_TIMESTAMP. A wrong pattern throws {@link
 * IllegalArgumentException}.
 */
final class TimePatternCompiler {
  private static final Instant SAMPLE = Instant.parse("2026-11-22T10:11:12Z");

  private TimePatternCompiler() {}

  /**
   * Returns the formatter for a pattern. Rejects patterns in the syntax of other SQL dialects, such
   * as {@code YYYY-MM-DD}, which Java would accept with a different meaning.
   */
  static DateTimeFormatter printer(String pattern) {
    String letters = pattern.replaceAll("'[^']*'", "");
    if (letters.contains("%")) {
      throw invalid(pattern, "has % codes");
    } else if (letters.contains("Y") && !letters.contains("w")) {
      throw invalid(pattern, "has Y, the week-based year, but no week");
    } else if (letters.contains("D") && letters.contains("M") && !letters.contains("d")) {
      throw invalid(pattern, "has D, the day of the year, beside a month");
    }
    try {
      return DateTimeFormatter.ofPattern(pattern, Locale.US);
    } catch (IllegalArgumentException e) {
      throw invalid(pattern, "is malformed (" + e.getMessage() + ")");
    }
  }

  static ToLongFunction<String> parser(String pattern, ZoneId zone) {
    DateTimeFormatter format =
        new DateTimeFormatterBuilder()
            .append(printer(pattern))
            .parseDefaulting(ChronoField.ERA, 1)
            .toFormatter(Locale.US)
            .withResolverStyle(ResolverStyle.STRICT);
    try {
      // Check that the pattern can parse its own output. Patterns with optional sections are
      // exempt.
      if (!pattern.contains("[")) {
        timeMs(format.parse(format.format(SAMPLE.atZone(zone))), zone);
      }
    } catch (DateTimeException e) {
      throw invalid(pattern, "lacks a part of the date or time, or has hh without AM and PM");
    }
    return text -> timeMs(format.parse(text), zone);
  }

  private static long timeMs(TemporalAccessor parsed, ZoneId defaultZone) {
    boolean hasTime =
        Arrays.stream(ChronoField.values())
            .anyMatch(it -> it.isTimeBased() && parsed.isSupported(it));
    // Prefer the offset to the zone, because a local time is ambiguous in the hour that repeats
    // when daylight saving time ends.
    ZoneId zone =
        parsed.isSupported(ChronoField.OFFSET_SECONDS)
            ? parsed.query(TemporalQueries.offset())
            : parsed.query(TemporalQueries.zoneId());
    return Timestamps.of(
        LocalDate.from(parsed).atTime(hasTime ? LocalTime.from(parsed) : LocalTime.MIDNIGHT),
        Objects.requireNonNullElse(zone, defaultZone));
  }

  private static IllegalArgumentException invalid(String pattern, String fault) {
    return new IllegalArgumentException(
        "the pattern "
            + SqlValues.quote(pattern)
            + " "
            + fault
            + "; write it like 'yyyy-MM-dd HH:mm:ss'");
  }
}

package io.escrowmq.sql.expression;

import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.SqlValues;
import io.escrowmq.sql.row.TimeZones;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalQueries;
import java.time.temporal.TemporalQuery;
import java.time.zone.ZoneRules;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Compiles the patterns of DATE_FORMAT, TO_DATE and TO_TIMESTAMP. A wrong pattern throws {@link
 * IllegalArgumentException}.
 */
final class TimePatternCompiler {
  private static final Instant SAMPLE = Instant.parse("2026-11-22T10:11:12Z");
  private static final Pattern QUOTED = Pattern.compile("'[^']*'");
  private static final Pattern ZONE_NAME = Pattern.compile("p*(z+|v+)");

  private TimePatternCompiler() {}

  /**
   * Returns the formatter for a pattern. Rejects patterns in the syntax of other SQL dialects, such
   * as {@code YYYY-MM-DD}, which Java would accept with a different meaning.
   */
  static DateTimeFormatter printer(String pattern) {
    String letters = letters(pattern);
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

  /** Returns the pattern with spaces in place of its quoted text. */
  private static String letters(String pattern) {
    return QUOTED.matcher(pattern).replaceAll(it -> " ".repeat(it.group().length()));
  }

  /** Returns the most decimal places of a second that the pattern reads. */
  static int fractionDigits(String pattern) {
    String letters = letters(pattern);
    return has(letters, "[nN]")
        ? SqlTypes.MAX_TIME_PRECISION
        : Arrays.stream(letters.split("[^S]+", -1)).mapToInt(String::length).max().orElse(0);
  }

  private static boolean has(String text, String regex) {
    return Pattern.compile(regex).matcher(text).find();
  }

  /**
   * Returns the reason for a refusal if the pattern labels the local times of another zone as UTC.
   */
  static Optional<String> falseUtcLabel(String pattern, ZoneId zone) {
    return Optional.of(
            "the pattern "
                + SqlValues.quote(pattern)
                + " has UTC as quoted text, but its times would be local times of "
                + zone
                + "; write XXX for Z, or z for UTC and GMT, without quotes")
        .filter(it ->
            has(pattern, "' ?(Z|UTC|GMT|\\+00:?00)'")
                && !has(letters(pattern), "[VvzOXxZ]")
                && !staysAtUtc(zone.getRules()));
  }

  private static boolean staysAtUtc(ZoneRules rules) {
    return rules.getOffset(Instant.EPOCH).equals(ZoneOffset.UTC)
        && rules.nextTransition(Instant.EPOCH) == null;
  }

  /** Returns the cause and the remedy if the pattern finds the date by a week number. */
  static Optional<String> ambiguousWeek(String pattern) {
    return Optional.of(
            "the pattern "
                + SqlValues.quote(pattern)
                + " reads a week number of the United States, which differs from that of ISO 8601; read the month and day, or add the weeks to a date with TIMESTAMPADD")
        .filter(it -> has(letters(pattern), "[wW]") && !has(letters(pattern), "[dD]"));
  }

  /** Returns a parser for the date as written: a time or zone in the text is not applied. */
  static Function<String, LocalDate> dateParser(String pattern) {
    ambiguousWeek(pattern)
        .ifPresent(reason -> {
          throw new IllegalArgumentException(reason);
        });
    DateTimeFormatter format = parsingFormat(pattern, LocalDate::from);
    return text -> date(format.parse(text), text);
  }

  static Function<String, Instant> timeParser(String pattern, ZoneId defaultZone) {
    DateTimeFormatter format = parsingFormat(pattern, it -> LocalDate.from(it).atTime(time(it)));
    List<ZoneNameResolver> names =
        ZONE_NAME
            .matcher(letters(pattern))
            .results()
            .map(it ->
                new ZoneNameResolver(
                    ignoringCase(pattern.substring(0, it.start())),
                    ignoringCase(pattern.substring(0, it.end())),
                    it.group(1)))
            .toList();
    boolean hasId = has(letters(pattern), "V");
    return text -> {
      TemporalAccessor parsed = format.parse(text);
      LocalDateTime local = date(parsed, text).atTime(time(parsed));
      ZoneId zone = parsed.query(TemporalQueries.zoneId());
      ZoneOffset offset = parsed.query(TemporalQueries.offset());
      if (zone == null) {
        return local.atZone(offset == null ? defaultZone : offset).toInstant();
      }
      ZoneId meant =
          names.stream()
              .flatMap(it -> it.resolve(text, local, offset, hasId ? zone : defaultZone).stream())
              .findFirst()
              .orElse(zone);
      if (hasId && meant instanceof ZoneOffset named) {
        TimeZones.requireOffset(local, named, zone);
      }
      return local
          .atZone(offset == null ? meant : TimeZones.requireOffset(local, offset, meant))
          .toInstant();
    };
  }

  private static DateTimeFormatter ignoringCase(String pattern) {
    return new DateTimeFormatterBuilder()
        .parseCaseInsensitive()
        .appendPattern(pattern)
        .toFormatter(Locale.US);
  }

  private static DateTimeFormatter parsingFormat(String pattern, TemporalQuery<?> required) {
    DateTimeFormatter format =
        new DateTimeFormatterBuilder()
            .parseCaseInsensitive()
            .append(printer(pattern))
            .parseDefaulting(ChronoField.ERA, 1)
            .toFormatter(Locale.US)
            .withResolverStyle(ResolverStyle.STRICT);
    try {
      // Check that the pattern can parse its own output. Patterns with optional sections are
      // exempt.
      if (!pattern.contains("[")) {
        format.parse(format.format(SAMPLE.atZone(ZoneId.of("UTC"))), required);
      }
    } catch (DateTimeException e) {
      throw invalid(pattern, "lacks a part of the date or time, or has hh without AM and PM");
    }
    return format;
  }

  private static LocalDate date(TemporalAccessor parsed, String text) {
    LocalDate date = LocalDate.from(parsed);
    // A single y reads any number of digits, and would take 26 for a year of the first century.
    if (date.getYear() < 100
        && !text.contains((date.getYear() < 10 ? "000" : "00") + date.getYear())) {
      throw new IllegalArgumentException(
          "the year of "
              + SqlValues.quote(text)
              + " has no century; for the years 2000 to 2099, write yy in the pattern");
    }
    return date;
  }

  private static LocalTime time(TemporalAccessor parsed) {
    boolean hasTime =
        Arrays.stream(ChronoField.values())
            .anyMatch(it -> it.isTimeBased() && parsed.isSupported(it));
    if (hasTime && !parsed.isSupported(ChronoField.NANO_OF_DAY)) {
      throw new DateTimeException(
          "the time lacks a part, or has hh without AM and PM; write HH for the hours 0 to 23");
    }
    return hasTime ? LocalTime.from(parsed) : LocalTime.MIDNIGHT;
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

package io.escrowmq.sql.row;

import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses, checks and prints instants and dates of the years 1 to 9999. */
public final class Timestamps {
  public static final String ZONE_REMEDY =
      "add a line such as SET 'table.local-time-zone' = 'UTC';";
  public static final long DAY_MS = 86_400_000;
  private static final long MIN_MS = Instant.parse("0001-01-01T00:00:00Z").toEpochMilli();
  private static final long MAX_MS = Instant.parse("9999-12-31T23:59:59.999Z").toEpochMilli();
  private static final Pattern ISO =
      Pattern.compile(
          "(\\d{4})-(\\d\\d)-(\\d\\d)(?:[Tt ](\\d\\d):(\\d\\d)(?::(\\d\\d)(?:[.,](\\d{1,3})\\d{0,6})?)? ?(?:([Zz])|([+-]\\d\\d(?::?\\d\\d)?))?)?");

  private Timestamps() {}

  /**
   * Parses ISO 8601, also with a space in place of the T. Digits after the millisecond are dropped.
   */
  public static long parse(String text, @Nullable ZoneId zone) {
    Matcher parts = ISO.matcher(text);
    if (!parts.matches()) {
      throw invalid(text, null);
    }
    try {
      LocalDateTime local =
          LocalDateTime.of(
              digits(text, parts, 1, 4),
              digits(text, parts, 2, 2),
              digits(text, parts, 3, 2),
              digits(text, parts, 4, 2),
              digits(text, parts, 5, 2),
              digits(text, parts, 6, 2),
              digits(text, parts, 7, 3) * 1_000_000);
      if (parts.start(8) >= 0) {
        return of(local, ZoneOffset.UTC);
      }
      ZoneId effective = parts.start(9) >= 0 ? ZoneOffset.of(parts.group(9)) : zone;
      if (effective == null) {
        throw new IllegalArgumentException(
            "the time " + SqlValues.quote(text) + " has no offset; " + ZONE_REMEDY);
      }
      return of(local, effective);
    } catch (DateTimeException e) {
      throw invalid(text, e);
    }
  }

  /**
   * Parses the decimal digits of a regex group, padded on the right with zeros to {@code width}
   * digits, so that the fraction .5 gives 500. Returns 0 if the group is absent.
   */
  private static int digits(String text, Matcher parts, int group, int width) {
    int value = 0;
    int start = parts.start(group);
    int end = parts.end(group);
    for (int i = start; i < start + width; i++) {
      value = value * 10 + (i < end ? text.charAt(i) - '0' : 0);
    }
    return value;
  }

  private static IllegalArgumentException invalid(String text, @Nullable Throwable cause) {
    return new IllegalArgumentException(
        SqlValues.quote(text) + " is not an ISO 8601 time such as 2026-01-31T12:00:00Z", cause);
  }

  public static long parseDate(String text) {
    try {
      return checkedDate(LocalDate.parse(text).toEpochDay());
    } catch (DateTimeException e) {
      throw new IllegalArgumentException(
          SqlValues.quote(text) + " is not a date such as 2026-01-31", e);
    }
  }

  public static long of(LocalDateTime local, ZoneId zone) {
    return of(local.atZone(zone));
  }

  public static long of(ZonedDateTime time) {
    return checked(time.toInstant().toEpochMilli());
  }

  /**
   * Converts a time since 1970 in units of {@code unitMs} milliseconds, which may have a fraction,
   * to milliseconds. Rounds down.
   */
  public static long ofEpoch(BigDecimal units, long unitMs) {
    BigDecimal millis = units.multiply(BigDecimal.valueOf(unitMs));
    long nearest = (Long) SqlValues.rounded(millis, SqlTypes.BIGINT);
    return checked(BigDecimal.valueOf(nearest).compareTo(millis) > 0 ? nearest - 1 : nearest);
  }

  public static ZonedDateTime inZone(long timeMs, ZoneId zone) {
    return Instant.ofEpochMilli(timeMs).atZone(zone);
  }

  public static long checked(long timeMs) {
    if (timeMs < MIN_MS || timeMs > MAX_MS) {
      throw new IllegalArgumentException("the time is outside the years 1 to 9999; check its unit");
    }
    return timeMs;
  }

  public static long checkedDate(long days) {
    if (days < MIN_MS / DAY_MS || days > MAX_MS / DAY_MS) {
      throw new IllegalArgumentException("the date is outside the years 1 to 9999");
    }
    return days;
  }
}

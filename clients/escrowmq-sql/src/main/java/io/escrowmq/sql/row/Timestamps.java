package io.escrowmq.sql.row;

import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoField;
import org.apache.calcite.rel.type.RelDataType;
import org.jspecify.annotations.Nullable;

/** Parses, checks and prints instants and dates of the years 1 to 9999. */
public final class Timestamps {
  public static final String ZONE_REMEDY =
      "add a line such as SET 'table.local-time-zone' = 'UTC';";
  public static final long DAY_MS = 86_400_000;
  private static final long MIN_MS = Instant.parse("0001-01-01T00:00:00Z").toEpochMilli();
  private static final long MAX_MS = Instant.parse("9999-12-31T23:59:59.999Z").toEpochMilli();

  /** A local time of the first or last day can be this far outside these years in UTC. */
  private static final long MAX_OFFSET_MS = ZoneOffset.MAX.getTotalSeconds() * 1_000L;

  private static final int MILLI_NANOS = 1_000_000;
  private static final RelDataType FRACTIONAL_MILLIS = SqlTypes.decimal(24, 6);

  private Timestamps() {}

  /** Parses an {@link IsoTime} to milliseconds. */
  public static long parse(String text, @Nullable ZoneId zone) {
    return (Long) parse(text, zone, SqlTypes.TIMESTAMP);
  }

  /** Parses an {@link IsoTime} to a value of a TIMESTAMP type. */
  public static Object parse(String text, @Nullable ZoneId zone, RelDataType type) {
    IsoTime time = IsoTime.parse(text);
    ZoneId effective = time.zone() == null ? zone : time.zone();
    if (effective == null) {
      throw new IllegalArgumentException(
          "the time " + SqlValues.quote(text) + " has no offset; " + ZONE_REMEDY);
    }
    return value(time.local().atZone(effective).toInstant(), type);
  }

  /** Parses a date, which may be written as its midnight. */
  public static long parseDate(String text) {
    LocalDateTime time = parseDateAndTime(text);
    if (!time.toLocalTime().equals(LocalTime.MIDNIGHT)) {
      throw new IllegalArgumentException(
          SqlValues.quote(text)
              + " is not a date, because it has a time of day; read it as TIMESTAMP(3), and CAST that to DATE");
    }
    return checkedDate(time.toLocalDate().toEpochDay());
  }

  /** Parses a date with an optional time, as written: an offset is not applied. */
  public static LocalDateTime parseDateAndTime(String text) {
    try {
      return IsoTime.parse(text).local();
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          SqlValues.quote(text)
              + " is not a date such as 2026-01-31; read other forms as STRING, and convert them with a pattern, as in TO_DATE(s, 'dd.MM.yyyy')",
          e);
    }
  }

  /**
   * Returns the {@linkplain ValueKind#TIMESTAMP value} of an instant, without the digits that the
   * type lacks.
   */
  public static Object value(Instant time, RelDataType type) {
    int unitNanos = 1;
    for (int i = type.getPrecision(); i < SqlTypes.MAX_TIME_PRECISION; i++) {
      unitNanos *= 10;
    }
    Instant truncated = time.minusNanos(time.get(ChronoField.NANO_OF_SECOND) % unitNanos);
    Long timeMs = checked(truncated.toEpochMilli());
    return truncated.get(ChronoField.NANO_OF_SECOND) % MILLI_NANOS == 0 ? timeMs : truncated;
  }

  public static Instant instant(Object value) {
    return value instanceof Long timeMs ? Instant.ofEpochMilli(timeMs) : (Instant) value;
  }

  /**
   * Converts milliseconds since 1970, which may have a fraction, to a value of the type. Rounds
   * down.
   */
  public static Object ofEpoch(BigDecimal millis, RelDataType type) {
    if (millis.abs().compareTo(BigDecimal.valueOf(2 * MAX_MS)) > 0) {
      throw outOfRange();
    }
    BigDecimal nearest = (BigDecimal) SqlValues.rounded(millis, FRACTIONAL_MILLIS);
    long nanos = nearest.remainder(BigDecimal.ONE).movePointRight(6).longValue();
    return value(
        Instant.ofEpochMilli(nearest.longValue())
            .plusNanos(nearest.compareTo(millis) > 0 ? nanos - 1 : nanos),
        type);
  }

  /** Returns the milliseconds since 1970, with their fraction. */
  static BigDecimal toEpoch(Object value) {
    return value instanceof Instant time
        ? BigDecimal.valueOf(time.toEpochMilli())
            .add(
                BigDecimal.valueOf(time.get(ChronoField.NANO_OF_SECOND) % MILLI_NANOS, 6)
                    .stripTrailingZeros())
        : BigDecimal.valueOf((Long) value);
  }

  public static ZonedDateTime inZone(Object value, ZoneId zone) {
    return instant(value).atZone(zone);
  }

  public static long checked(long timeMs) {
    if (timeMs < MIN_MS - MAX_OFFSET_MS || timeMs > MAX_MS + MAX_OFFSET_MS) {
      throw outOfRange();
    }
    return timeMs;
  }

  private static IllegalArgumentException outOfRange() {
    return new IllegalArgumentException("the time is outside the years 1 to 9999; check its unit");
  }

  public static long checkedDate(long days) {
    if (days < MIN_MS / DAY_MS || days > MAX_MS / DAY_MS) {
      throw new IllegalArgumentException("the date is outside the years 1 to 9999");
    }
    return days;
  }
}

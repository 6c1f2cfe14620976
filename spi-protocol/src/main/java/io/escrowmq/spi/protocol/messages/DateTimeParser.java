package io.escrowmq.spi.protocol.messages;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses a date with a time and a zone, as ISO 8601, databases and spreadsheets write them. A text
 * that can mean two instants is refused with the cause. Stateless.
 */
final class DateTimeParser {
  private static final int MONTHS = 12;
  private static final int HALF_DAY_HOURS = 12;
  private static final int NANO_DIGITS = 9;

  private static final Pattern DATE_TIME =
      Pattern.compile(
          "(?<first>\\d{1,4})(?<separator>[-/.])(?<second>\\d{1,2})\\k<separator>(?<third>\\d{1,4})"
              + "(?:(?:T|,?\\h+)(?<hour>\\d{1,2}):(?<minute>\\d\\d)"
              + "(?::(?<seconds>\\d\\d)(?:[.,](?<fraction>\\d{1,9}))?)?"
              + "(?:\\h*(?<half>[AP])M\\b)?(?<zone>.*))?",
          Pattern.CASE_INSENSITIVE);

  private static final Pattern OFFSET =
      Pattern.compile(
          "\\h*(?:UTC|GMT)?(?<sign>[-+])(?<hours>\\d{1,2})"
              + "(?::?(?<minutes>\\d\\d)(?::(?<seconds>\\d\\d))?)?(?:\\[[^]]+])?",
          Pattern.CASE_INSENSITIVE);

  /** An offset whose plus sign was not percent-encoded in a URL, and so was decoded as a space. */
  private static final Pattern DECODED_PLUS = Pattern.compile(" {1,2}(\\d\\d(:?\\d\\d)?)");

  private static final Pattern UTC = Pattern.compile("(?i)Z|UTC|GMT");
  private static final Pattern EXPONENT = Pattern.compile("(?i)\\d[.,]\\d+E\\+?\\d+");

  private DateTimeParser() {}

  /**
   * Returns the instant that the text denotes.
   *
   * @throws DateTimeException with the cause as its message
   */
  static Instant parse(String text) {
    try {
      return Instant.parse(text);
    } catch (DateTimeParseException _) {
      return parseOtherForm(text);
    }
  }

  private static Instant parseOtherForm(String text) {
    Matcher parts = DATE_TIME.matcher(text);
    if (!parts.matches()) {
      throw new DateTimeException(
          EXPONENT.matcher(text).matches()
              ? "a spreadsheet may have rounded the number"
              : "its form is unknown");
    }
    LocalDate date = dateOf(parts);
    if (parts.group("hour") == null) {
      throw new DateTimeException("it has no time of day");
    }
    LocalDateTime local = date.atTime(timeOf(parts));
    return local.toInstant(offsetOf(parts, local));
  }

  private static LocalDate dateOf(Matcher parts) {
    int first = number(parts.group("first"));
    int second = number(parts.group("second"));
    int third = number(parts.group("third"));
    if (parts.group("first").length() == 4) {
      return date(first, second, third);
    }
    if (parts.group("third").length() != 4) {
      throw new DateTimeException("its year does not have four digits");
    }
    if (first <= MONTHS && second <= MONTHS && first != second) {
      throw new DateTimeException("its day and month can be read in either order");
    }
    return first > MONTHS ? date(third, second, first) : date(third, first, second);
  }

  private static LocalDate date(int year, int month, int day) {
    try {
      return LocalDate.of(year, month, day);
    } catch (DateTimeException e) {
      throw new DateTimeException("the date does not exist", e);
    }
  }

  private static LocalTime timeOf(Matcher parts) {
    int hour = number(parts.group("hour"));
    String half = parts.group("half");
    if (half != null) {
      if (hour < 1 || hour > HALF_DAY_HOURS) {
        throw new DateTimeException("AM and PM need an hour from 1 to 12");
      }
      hour = hour % HALF_DAY_HOURS + (half.equalsIgnoreCase("P") ? HALF_DAY_HOURS : 0);
    }
    String fraction = Objects.requireNonNullElse(parts.group("fraction"), "");
    int nanos = number(fraction + "0".repeat(NANO_DIGITS - fraction.length()));
    try {
      return LocalTime.of(
          hour, number(parts.group("minute")), number(parts.group("seconds")), nanos);
    } catch (DateTimeException e) {
      throw new DateTimeException("the time of day does not exist", e);
    }
  }

  private static ZoneOffset offsetOf(Matcher parts, LocalDateTime local) {
    String zone = parts.group("zone");
    Matcher decoded = DECODED_PLUS.matcher(zone);
    // Two digits after the minutes could be seconds.
    if (decoded.matches() && (parts.group("seconds") != null || decoded.group(2) != null)) {
      zone = "+" + decoded.group(1);
    }
    Matcher offset = OFFSET.matcher(zone);
    if (!offset.matches()) {
      return offsetOfName(zone.replaceFirst("^\\h+", ""), local);
    }
    int sign = offset.group("sign").equals("-") ? -1 : 1;
    try {
      return ZoneOffset.ofHoursMinutesSeconds(
          sign * number(offset.group("hours")),
          sign * number(offset.group("minutes")),
          sign * number(offset.group("seconds")));
    } catch (DateTimeException e) {
      throw new DateTimeException("its offset is out of range", e);
    }
  }

  private static ZoneOffset offsetOfName(String name, LocalDateTime local) {
    if (name.isEmpty()) {
      throw new DateTimeException("it has no time zone");
    }
    if (UTC.matcher(name).matches()) {
      return ZoneOffset.UTC;
    }
    if (name.matches("[A-Za-z]{2,5}")) {
      throw new DateTimeException("the abbreviation of a time zone can have several meanings");
    }
    if (!name.contains("/") || !ZoneId.getAvailableZoneIds().contains(name)) {
      throw new DateTimeException("its time zone is unknown");
    }
    List<ZoneOffset> offsets = ZoneId.of(name).getRules().getValidOffsets(local);
    if (offsets.size() != 1) {
      throw new DateTimeException(
          "a clock change in that zone " + (offsets.isEmpty() ? "skips" : "repeats") + " it");
    }
    return offsets.getFirst();
  }

  private static int number(@Nullable String digits) {
    return digits == null ? 0 : Integer.parseInt(digits);
  }
}

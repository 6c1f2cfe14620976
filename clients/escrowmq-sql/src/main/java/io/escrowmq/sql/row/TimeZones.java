package io.escrowmq.sql.row;

import java.time.DateTimeException;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.regex.Pattern;

/** Reads the IDs of time zones. Invalid text throws {@link IllegalArgumentException}. */
public final class TimeZones {
  private static final Pattern ABBREVIATION = Pattern.compile("(?!GMT|UCT)[A-Z]{2,4}T");

  private TimeZones() {}

  /** Parses a script's zone: any ID of the time zone database, including CET, or an offset. */
  public static ZoneId parse(String id) {
    return ZoneId.getAvailableZoneIds().contains(id) ? ZoneId.of(id) : parseValue(id);
  }

  /** Parses a region or an offset in a row, whose sender may mean only winter time by CET. */
  public static ZoneId parseValue(String id) {
    if (isAbbreviation(id)) {
      throw new IllegalArgumentException(
          "the time zone "
              + SqlValues.quote(id)
              + " is an abbreviation, which leaves open whether summer time applies; use a name such as 'Europe/Berlin', or an offset such as '+01:00'");
    }
    try {
      return ZoneId.of(id);
    } catch (DateTimeException e) {
      throw new IllegalArgumentException(
          "unknown time zone "
              + SqlValues.quote(id)
              + "; use a name such as 'Europe/Berlin' or 'UTC'",
          e);
    }
  }

  /**
   * Whether an ID is like CET, which has summer time in Java, but none in PostgreSQL's AT TIME
   * ZONE.
   */
  public static boolean isAbbreviation(String id) {
    return ABBREVIATION.matcher(id).matches();
  }

  /** Returns the offset, after checking that the zone has that offset at the local time. */
  public static ZoneOffset requireOffset(LocalDateTime local, ZoneOffset offset, ZoneId zone) {
    if (!zone.getRules().isValidOffset(local, offset)) {
      throw contradiction(local, offset, zone.getId());
    }
    return offset;
  }

  public static IllegalArgumentException contradiction(
      LocalDateTime local, ZoneOffset offset, String zone) {
    return new IllegalArgumentException(
        "the offset of "
            + SqlValues.quote(local.atOffset(offset))
            + " contradicts the zone "
            + SqlValues.quote(zone)
            + "; remove the wrong one from the text");
  }
}

package io.escrowmq.sql.row;

import java.time.DateTimeException;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A time in ISO 8601, in the extended or basic format, also with a space in place of the T. A zone
 * may follow. Invalid text throws {@link IllegalArgumentException}.
 *
 * @param zone the offset in the text, or else the zone in the text; null if the text has neither
 */
public record IsoTime(LocalDateTime local, @Nullable ZoneId zone) {
  private static final String FRACTION = "(?:[.,](\\d{1,9}))?";
  private static final String ZONE =
      " ?(?:([Zz])|([+-]\\d\\d(?::?\\d\\d){0,2}))?(?:\\[([\\w/+:-]+)]| ?(UTC|GMT|(?<= )[A-Z]\\w+/[\\w/+-]+))?";
  private static final Pattern EXTENDED =
      Pattern.compile(
          "(\\d{4}|\\+10000)-(\\d\\d)-(\\d\\d)(?:[Tt ](\\d\\d):(\\d\\d)(?::(\\d\\d)"
              + FRACTION
              + ")?"
              + ZONE
              + ")?");
  private static final Pattern BASIC =
      Pattern.compile(
          "(\\d{4})(\\d\\d)(\\d\\d)[Tt](\\d\\d)(\\d\\d)(?:(\\d\\d)" + FRACTION + ")?" + ZONE);

  public static IsoTime parse(String text) {
    Matcher parts =
        (text.indexOf('-') == 4 || text.startsWith("+") ? EXTENDED : BASIC).matcher(text);
    if (!parts.matches()) {
      throw invalid(text, null);
    }
    try {
      LocalDateTime local =
          LocalDateTime.of(
              Integer.parseInt(text, 0, parts.end(1), 10),
              digits(text, parts, 2, 2),
              digits(text, parts, 3, 2),
              digits(text, parts, 4, 2),
              digits(text, parts, 5, 2),
              digits(text, parts, 6, 2),
              digits(text, parts, 7, 9));
      return new IsoTime(local, zoneOf(parts, local));
    } catch (DateTimeException e) {
      throw invalid(text, e);
    }
  }

  private static @Nullable ZoneId zoneOf(Matcher parts, LocalDateTime local) {
    String id = parts.group(parts.start(10) >= 0 ? 10 : 11);
    ZoneId named = id == null ? null : ZoneId.of(id);
    if (parts.start(8) >= 0) {
      // Z states the instant but not the local offset, so Z contradicts no zone (RFC 9557).
      return ZoneOffset.UTC;
    } else if (parts.start(9) < 0) {
      return named;
    }
    ZoneOffset offset = ZoneOffset.of(parts.group(9));
    return named == null ? offset : TimeZones.requireOffset(local, offset, named);
  }

  /**
   * Parses the decimal digits of a regex group, padded on the right with zeros to {@code width}
   * digits, as a fraction requires. Returns 0 if the group is absent.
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
        SqlValues.quote(text)
            + " is not an ISO 8601 time such as 2026-01-31T12:00:00Z; read other forms as STRING, and convert them with a pattern, as in TO_TIMESTAMP(s, 'yyyy/MM/dd HH:mm:ss')",
        cause);
  }
}

package io.escrowmq.server.rest;

import io.escrowmq.spi.protocol.messages.EpochTimes;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses the times that select stored data: ISO-8601, milliseconds since the epoch, a date, or an
 * age such as {@code 12h}.
 */
public final class TimeParameters {

  private static final long DAY_MS = Duration.ofDays(1).toMillis();
  private static final Pattern DATE = Pattern.compile("\\d{4}-\\d\\d-\\d\\d");

  private TimeParameters() {}

  /**
   * Returns the time in milliseconds since the epoch. The name of the parameter is used in the
   * error message.
   */
  public static long ms(TimeSource time, String name, @Nullable String text, long defaultMs) {
    return text == null || text.isBlank()
        ? defaultMs
        : EpochTimes.parseQueryMs(name, text, time.nowMs());
  }

  /** Parses the exclusive end of a range. The same date at both ends selects that whole day. */
  public static long endMs(
      TimeSource time, @Nullable String from, @Nullable String to, long defaultMs) {
    return ms(time, "to", to, defaultMs) + (isOneDay(from, to) ? DAY_MS : 0);
  }

  /** Like {@link #endMs}, for an inclusive end that is open by default. */
  public static long lastMs(TimeSource time, @Nullable String from, @Nullable String to) {
    return endMs(time, from, to, Long.MAX_VALUE) - (isOneDay(from, to) ? 1 : 0);
  }

  private static boolean isOneDay(@Nullable String from, @Nullable String to) {
    return to != null && to.equals(from) && DATE.matcher(to).matches();
  }
}

package io.escrowmq.sql.plan;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.Timestamps;
import io.escrowmq.streams.Window;
import io.escrowmq.streams.Windows;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;

/**
 * The windows that the columns {@code window_start} and {@code window_end} of a relation describe.
 *
 * @param sizeMs the length of a window, or the gap of sessions
 * @param closed whether the rows are results of closed windows, so that all rows of a window have
 *     the same event time
 */
public record WindowSpec(Kind kind, long sizeMs, long slideMs, ZoneId zone, boolean closed) {
  /**
   * The kinds of windows. DAYS is a TUMBLE of one day, whose windows are the calendar days in the
   * time zone.
   */
  public enum Kind {
    TUMBLE,
    HOP,
    SESSION,
    DAYS
  }

  public WindowSpec asClosed() {
    return new WindowSpec(kind, sizeMs, slideMs, zone, true);
  }

  public Windows windows() {
    return switch (kind) {
      case TUMBLE, HOP -> Windows.hopping(Duration.ofMillis(sizeMs), Duration.ofMillis(slideMs));
      case SESSION -> Windows.session(Duration.ofMillis(sizeMs));
      case DAYS -> Windows.days(zone);
    };
  }

  /**
   * Returns {@code window_start}, {@code window_end} and {@code window_time} for each window that
   * contains a time. Must not be called for sessions.
   */
  public List<Row> containing(long timeMs) {
    if (kind == Kind.DAYS) {
      LocalDate day = Timestamps.inZone(timeMs, zone).toLocalDate();
      return List.of(
          columns(
              day.atStartOfDay(zone).toInstant().toEpochMilli(),
              day.plusDays(1).atStartOfDay(zone).toInstant().toEpochMilli()));
    }
    List<Row> windows = new ArrayList<>();
    for (long start = (Math.floorDiv(timeMs - sizeMs, slideMs) + 1) * slideMs;
        start <= timeMs;
        start += slideMs) {
      windows.add(columns(start, start + sizeMs));
    }
    return windows;
  }

  /**
   * Returns {@code window_start}, {@code window_end} and {@code window_time} for a window of the
   * streams library. The library ends a session at its last event, whereas SQL adds the gap.
   */
  public Row columns(Window<?> window) {
    return columns(
        window.start().toEpochMilli(),
        window.end().toEpochMilli() + (kind == Kind.SESSION ? sizeMs : 0));
  }

  private static Row columns(long startMs, long endMs) {
    return Row.of(startMs, endMs, endMs - 1);
  }

  /**
   * Describes the windows for state signatures. The text is stored with a job's state, so it must
   * not change.
   */
  public String signature() {
    return switch (kind) {
      case TUMBLE, SESSION -> kind + " " + Duration.ofMillis(sizeMs);
      case HOP -> "HOP " + Duration.ofMillis(sizeMs) + " every " + Duration.ofMillis(slideMs);
      case DAYS -> "days in " + zone;
    };
  }
}

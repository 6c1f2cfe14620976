package io.escrowmq.streams;

import io.escrowmq.streams.WindowGrid.Length;
import java.time.Duration;
import java.time.ZoneId;

/**
 * Defines how event time is divided into windows. Lengths are whole milliseconds, from 1 ms to ten
 * years. Immutable.
 */
public sealed interface Windows permits WindowDefinition {
  /** Returns consecutive, non-overlapping windows, aligned to the start of 1970 in UTC. */
  static Windows tumbling(Duration size) {
    return hopping(size, size);
  }

  /**
   * Returns overlapping windows that start at the given interval. An event may belong to at most
   * 500 windows.
   */
  static Windows hopping(Duration size, Duration advance) {
    return WindowDefinition.hopping(size, advance);
  }

  /**
   * Returns one window per event, which has the length {@code size} and ends at the event's time.
   * The cost of an event is proportional to the number of events in its window.
   */
  static Windows trailing(Duration size) {
    return WindowDefinition.of(WindowDefinition.Kind.TRAILING, size);
  }

  /** Returns session windows, which group events that follow each other within the given gap. */
  static Windows session(Duration gap) {
    return WindowDefinition.of(WindowDefinition.Kind.SESSION, gap);
  }

  /** Returns one window per calendar day in the time zone, regardless of the day's length. */
  static Windows days(ZoneId zone) {
    return of(WindowGrid.tumbling(Length.of(Duration.ofDays(1)), Length.ZERO, zone));
  }

  /**
   * Returns the windows of a grid, such as calendar months or days with a cut-off time. With {@link
   * Windowed#whenClosed}, a query omits an open cumulative window that has the same events as its
   * open predecessor.
   */
  static Windows of(WindowGrid grid) {
    return WindowDefinition.fixed(grid);
  }

  /**
   * Sets how long after its end a window still accepts events. The default is 10 s, and zero is
   * allowed.
   */
  Windows grace(Duration lateness);
}

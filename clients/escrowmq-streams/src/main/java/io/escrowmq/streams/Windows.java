package io.escrowmq.streams;

import java.time.Duration;
import java.time.ZoneId;

/**
 * How event time is cut into windows. Lengths are whole milliseconds, from 1 ms to ten years.
 * Immutable.
 */
public sealed interface Windows permits WindowRules {
  /** One after the other, counted from 1970 in UTC. */
  static Windows tumbling(Duration size) {
    return hopping(size, size);
  }

  /** A new one every so often; an event is in at most 500. */
  static Windows hopping(Duration size, Duration advance) {
    return WindowRules.hopping(size, advance);
  }

  /** One for each event: the time before it. An event takes as long as its window has events. */
  static Windows trailing(Duration size) {
    return WindowRules.of(WindowRules.Kind.TRAILING, size);
  }

  /** Events that follow each other within this time. */
  static Windows session(Duration gap) {
    return WindowRules.of(WindowRules.Kind.SESSION, gap);
  }

  /** Calendar days, however long they are there. */
  static Windows days(ZoneId zone) {
    return WindowRules.days(zone);
  }

  /** How long after its end a window still takes events: 10 s unless this is said. May be zero. */
  Windows grace(Duration lateness);
}

package io.escrowmq.streams;

import java.time.Duration;

/**
 * The time range of a stream-stream join. In {@code left.join(.., right, ..)}, two events match if
 * the right event's time minus the left event's time lies in this range. Both bounds are inclusive,
 * and are whole milliseconds of at most ten years.
 *
 * @param from the earliest time; negative if the right event may precede the left event
 * @param to the latest time
 */
public record JoinWindow(Duration from, Duration to) {
  public JoinWindow {
    WindowDefinition.millis("the time between joined events", from.abs(), 0);
    WindowDefinition.millis("the time between joined events", to.abs(), 0);
    if (from.compareTo(to) > 0) {
      throw new IllegalArgumentException(
          "a join window cannot begin at %s and end at %s".formatted(from, to));
    }
  }

  /** Matches events that are at most the given time apart, in either order. */
  public static JoinWindow within(Duration time) {
    WindowDefinition.millis("the time between joined events", time, 0);
    return new JoinWindow(time.negated(), time);
  }

  /**
   * Matches a right event that follows the left event by at most the given time, or has the same
   * time.
   */
  public static JoinWindow after(Duration time) {
    return new JoinWindow(Duration.ZERO, time);
  }

  /**
   * Describes the window. This text is part of the join's state signature, which brokers store and
   * compare at each start, so its wording must never change.
   */
  @Override
  public String toString() {
    return from.negated().equals(to) ? "within " + to : "between " + from + " and " + to;
  }
}

package io.escrowmq.streams;

import io.escrowmq.streams.WindowGrid.Length;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of a window definition.
 *
 * @param sizeMs the size of trailing windows, or the gap of sessions
 * @param grid the bounds of fixed windows; null for the other kinds
 */
record WindowDefinition(Kind kind, long sizeMs, @Nullable WindowGrid grid, long graceMs)
    implements Windows {
  static final long DEFAULT_GRACE_MS = 10_000;

  private static final Duration MAX_DURATION = Duration.ofDays(3_653);

  enum Kind {
    FIXED,
    TRAILING,
    SESSION
  }

  static WindowDefinition of(Kind kind, Duration size) {
    return new WindowDefinition(
        kind, millis("the length of a window", size, 1), null, DEFAULT_GRACE_MS);
  }

  static WindowDefinition hopping(Duration size, Duration advance) {
    long sizeMs = millis("the length of a window", size, 1);
    long advanceMs = millis("the advance of windows", advance, 1);
    if (advanceMs > sizeMs || sizeMs > WindowGrid.MAX_OVERLAPPING * advanceMs) {
      throw new IllegalArgumentException(
          "windows of %s cannot advance by %s: each event must fall into 1 to %s of them"
              .formatted(size, advance, WindowGrid.MAX_OVERLAPPING));
    }
    return fixed(new WindowGrid(Length.of(size), Length.of(advance), Length.ZERO, false, null));
  }

  static WindowDefinition fixed(WindowGrid grid) {
    return new WindowDefinition(Kind.FIXED, 0, grid, DEFAULT_GRACE_MS);
  }

  static long millis(String description, Duration time, long minMs) {
    if (time.isNegative()
        || time.compareTo(MAX_DURATION) > 0
        || time.toMillis() < minMs
        || !Duration.ofMillis(time.toMillis()).equals(time)) {
      throw new IllegalArgumentException(
          "%s must be a whole number of milliseconds, from %s ms to ten years, not %s"
              .formatted(description, minMs, time));
    }
    return time.toMillis();
  }

  @Override
  public Windows grace(Duration lateness) {
    return new WindowDefinition(kind, sizeMs, grid, millis("the grace period", lateness, 0));
  }

  /**
   * Describes the windows. This text is part of the store's state signature, which brokers store
   * and compare at each start, so its wording must never change.
   */
  @Override
  public String toString() {
    Duration size = Duration.ofMillis(sizeMs);
    String windows =
        switch (kind) {
          case FIXED -> String.valueOf(grid);
          case TRAILING -> "trailing windows of " + size;
          case SESSION -> "sessions with gaps of " + size;
        };
    return windows + ", grace " + Duration.ofMillis(graceMs);
  }
}

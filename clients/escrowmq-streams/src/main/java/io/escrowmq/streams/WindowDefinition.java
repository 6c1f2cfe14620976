package io.escrowmq.streams;

import io.escrowmq.streams.runtime.StateSlot;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;

/**
 * The parameters of a window definition.
 *
 * @param sizeMs the window size; for sessions, the gap
 */
record WindowDefinition(Kind kind, long sizeMs, long advanceMs, ZoneId zone, long graceMs)
    implements Windows {
  static final long DEFAULT_GRACE_MS = 10_000;

  private static final int MAX_OVERLAPPING = 500;
  private static final Duration MAX_DURATION = Duration.ofDays(3_653);

  enum Kind {
    HOPPING,
    DAYS,
    TRAILING,
    SESSION
  }

  static WindowDefinition of(Kind kind, Duration size) {
    return new WindowDefinition(
        kind, millis("the length of a window", size, 1), 0, ZoneOffset.UTC, DEFAULT_GRACE_MS);
  }

  static WindowDefinition hopping(Duration size, Duration advance) {
    long sizeMs = millis("the length of a window", size, 1);
    long advanceMs = millis("the advance of windows", advance, 1);
    if (advanceMs > sizeMs || sizeMs > MAX_OVERLAPPING * advanceMs) {
      throw new IllegalArgumentException(
          "windows of %s cannot advance by %s: each event must fall into 1 to %s of them"
              .formatted(size, advance, MAX_OVERLAPPING));
    }
    return new WindowDefinition(Kind.HOPPING, sizeMs, advanceMs, ZoneOffset.UTC, DEFAULT_GRACE_MS);
  }

  static WindowDefinition days(ZoneId zone) {
    return new WindowDefinition(Kind.DAYS, 0, 0, zone, DEFAULT_GRACE_MS);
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
    return new WindowDefinition(
        kind, sizeMs, advanceMs, zone, millis("the grace period", lateness, 0));
  }

  /**
   * Returns the windows that contain a time, in order. Each is returned as the slot that stores it,
   * whose numbers are the window's end and start. Must not be called for session or trailing
   * windows.
   */
  List<StateSlot> windowsContaining(long timeMs) {
    if (kind == Kind.DAYS) {
      LocalDate day = LocalDate.ofInstant(Instant.ofEpochMilli(timeMs), zone);
      return List.of(new StateSlot(0, startOf(day.plusDays(1)), startOf(day)));
    }
    if (advanceMs == sizeMs) {
      long start = timeMs - Math.floorMod(timeMs, sizeMs);
      return List.of(new StateSlot(0, start + sizeMs, start));
    }
    List<StateSlot> windows = new ArrayList<>();
    for (long start = (Math.floorDiv(timeMs - sizeMs, advanceMs) + 1) * advanceMs;
        start <= timeMs;
        start += advanceMs) {
      windows.add(new StateSlot(0, start + sizeMs, start));
    }
    return windows;
  }

  private long startOf(LocalDate day) {
    return day.atStartOfDay(zone).toInstant().toEpochMilli();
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
          case HOPPING ->
              "windows of "
                  + size
                  + (advanceMs == sizeMs ? "" : " every " + Duration.ofMillis(advanceMs));
          case DAYS -> "days in " + zone;
          case TRAILING -> "trailing windows of " + size;
          case SESSION -> "sessions with gaps of " + size;
        };
    return windows + ", grace " + Duration.ofMillis(graceMs);
  }
}

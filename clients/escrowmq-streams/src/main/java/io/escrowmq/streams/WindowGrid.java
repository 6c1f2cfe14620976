package io.escrowmq.streams;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneOffsetTransition;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The bounds of tumbling, hopping and cumulative windows; see {@link Windows#of}. Bounds are local
 * times, counted from the start of 1970 plus the offset. A bound takes effect when the zone's clock
 * first reaches or skips it, so a clock change lengthens or shortens the windows that contain it.
 *
 * @param step the distance between the starts of windows, or between the ends of cumulative windows
 * @param cumulative whether the windows of each period of {@code size} all start with the period
 * @param zone the time zone, or null for UTC
 */
public record WindowGrid(
    Length size, Length step, Length offset, boolean cumulative, @Nullable ZoneId zone) {
  /** The maximum number of hopping windows that contain one event. */
  public static final int MAX_OVERLAPPING = 500;

  /** The minutes of a day. One event can change all windows of a period in one commit. */
  private static final int MAX_CUMULATIVE_STEPS = 1_440;

  private static final int MAX_MONTHS = 120;
  private static final long HOUR_MS = 3_600_000;
  private static final long DAY_MS = 24 * HOUR_MS;

  /**
   * A distance in local time, up to ten years. Only an offset may be negative or have both parts.
   */
  public record Length(int months, long millis) {
    public static final Length ZERO = new Length(0, 0);

    public Length {
      WindowDefinition.millis("a length or offset of windows", Duration.ofMillis(millis).abs(), 0);
      require(
          Math.abs((long) months) <= MAX_MONTHS,
          "a length or offset of windows must be at most ten years");
    }

    public static Length of(Duration time) {
      WindowDefinition.millis("a length or offset of windows", time.abs(), 0);
      return new Length(0, time.toMillis());
    }

    public static Length ofMonths(int months) {
      return new Length(months, 0);
    }

    /** Returns a size or step in its own unit. */
    private long amount() {
      return months + millis;
    }

    private long maxMs() {
      return months * 31L * DAY_MS + millis;
    }

    private boolean isPositiveInOneUnit() {
      return amount() > 0 && (months == 0 || millis == 0);
    }

    @Override
    public String toString() {
      return months == 0
          ? Duration.ofMillis(millis).toString()
          : "P" + months + "M" + (millis == 0 ? "" : " " + Duration.ofMillis(millis));
    }
  }

  /** The inclusive start and the exclusive end of a window, in milliseconds since 1970. */
  public record Bounds(long startMs, long endMs) {}

  /**
   * @throws IllegalArgumentException if the size, the step and the offset do not fit together
   */
  public WindowGrid {
    require(
        size.isPositiveInOneUnit() && step.isPositiveInOneUnit(),
        "the size and the step of windows must be positive, and either months or a time");
    require(
        offset.months == 0 || size.months > 0,
        "an offset in months needs windows of months; give the offset in days or hours");
    if (cumulative) {
      checkCumulative(size, step);
    } else {
      checkHopping(size, step);
    }
    // Offsets that give the same windows are made equal.
    Length period = cumulative ? size : step;
    offset =
        period.months == 0
            ? new Length(0, Math.floorMod(offset.millis, period.millis))
            : new Length(Math.floorMod(offset.months, period.months), offset.millis);
  }

  /** Returns consecutive windows, such as business days that start at a cut-off time. */
  public static WindowGrid tumbling(Length size, Length offset, ZoneId zone) {
    return new WindowGrid(size, size, offset, false, zone);
  }

  private static void checkHopping(Length size, Length step) {
    require(
        (size.months == 0) == (step.months == 0),
        "months differ in length; give both the slide and the size in months, or neither");
    require(
        step.amount() <= size.amount() && size.amount() <= MAX_OVERLAPPING * step.amount(),
        "the size must be 1 to " + MAX_OVERLAPPING + " times the slide");
  }

  private static void checkCumulative(Length size, Length step) {
    require(
        step.months > 0
            ? size.months > 0 && size.months % step.months == 0
            : (size.months > 0 ? DAY_MS : size.millis) % step.millis == 0,
        "the size must be a multiple of the step; for months, the step may also divide a day");
    require(
        size.maxMs() / step.maxMs() <= MAX_CUMULATIVE_STEPS,
        "the size must be at most " + MAX_CUMULATIVE_STEPS + " steps; choose a longer step");
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }

  /** Returns the number of steps in the size, counting 31 days for a month. */
  public long steps() {
    return size.maxMs() / step.maxMs();
  }

  /** Returns the windows that contain a time, in the order of their ends. */
  public List<Bounds> containing(long timeMs) {
    List<Bounds> windows = new ArrayList<>(1);
    if (cumulative) {
      Bounds window = shortestContaining(timeMs);
      for (long startMs = window.startMs;
          window.startMs == startMs;
          window = shortestContaining(window.endMs)) {
        windows.add(window);
      }
      return windows;
    }
    long position = positionOf(latestLocalMs(timeMs));
    for (long start = nextMultiple(position - size.amount(), step.amount());
        start <= position;
        start += step.amount()) {
      windows.add(new Bounds(instantAt(start), instantAt(start + size.amount())));
    }
    return windows;
  }

  /** Returns the first cumulative window that contains a time. */
  Bounds shortestContaining(long timeMs) {
    long localMs = latestLocalMs(timeMs);
    long position = positionOf(localMs);
    long end = nextMultiple(position, size.amount());
    long startMs = instantAt(end - size.amount());
    if (step.months > 0) {
      return new Bounds(startMs, instantAt(nextMultiple(position, step.months)));
    }
    // Steps that divide a clock change continue through the repeated hour.
    if (HOUR_MS % step.millis == 0 && (instantAt(end) - startMs) % step.millis == 0) {
      return new Bounds(startMs, startMs + nextMultiple(timeMs - startMs, step.millis));
    }
    return new Bounds(
        startMs,
        firstInstantMs(nextMultiple(localMs - offset.millis, step.millis) + offset.millis));
  }

  private static long nextMultiple(long value, long divisor) {
    return (Math.floorDiv(value, divisor) + 1) * divisor;
  }

  /** Returns the months or milliseconds, as the size has them, from the origin to a local time. */
  private long positionOf(long localMs) {
    long shiftedMs = localMs - offset.millis;
    return size.months == 0
        ? shiftedMs
        : ChronoUnit.MONTHS.between(LocalDate.EPOCH, dateTime(shiftedMs).withDayOfMonth(1))
            - offset.months;
  }

  private long instantAt(long position) {
    long shiftedMs =
        size.months == 0
            ? position
            : LocalDate.EPOCH.plusMonths(position + offset.months).toEpochDay() * DAY_MS;
    return firstInstantMs(shiftedMs + offset.millis);
  }

  /** Returns the latest local time that the zone's clock has shown up to an instant. */
  private long latestLocalMs(long timeMs) {
    if (zone == null) {
      return timeMs;
    }
    long localMs =
        timeMs + zone.getRules().getOffset(Instant.ofEpochMilli(timeMs)).getTotalSeconds() * 1_000L;
    ZoneOffsetTransition change = zone.getRules().getTransition(dateTime(localMs));
    return change != null && timeMs >= change.getInstant().toEpochMilli()
        ? change.getDateTimeBefore().toInstant(ZoneOffset.UTC).toEpochMilli() - 1
        : localMs;
  }

  /** Returns the instant at which the zone's clock first reaches or skips a local time. */
  private long firstInstantMs(long localMs) {
    if (zone == null) {
      return localMs;
    }
    LocalDateTime local = dateTime(localMs);
    ZoneOffsetTransition change = zone.getRules().getTransition(local);
    return (change != null && change.isGap() ? change.getInstant() : local.atZone(zone).toInstant())
        .toEpochMilli();
  }

  private static LocalDateTime dateTime(long localMs) {
    return LocalDateTime.ofInstant(Instant.ofEpochMilli(localMs), ZoneOffset.UTC);
  }

  /** Describes the windows. The text is part of stored state signatures, so it must not change. */
  @Override
  public String toString() {
    boolean isTumbling = size.equals(step);
    return (cumulative ? "cumulative " : "")
        + (zone != null && isTumbling && size.millis == DAY_MS ? "days" : "windows of " + size)
        + (isTumbling ? "" : " every " + step)
        + (offset.equals(Length.ZERO) ? "" : " from " + offset)
        + (zone == null ? "" : " in " + zone);
  }
}

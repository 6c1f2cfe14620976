package io.escrowmq.spi.storage.stalls;

import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Remembers when the latest slow operations of each {@link StallCause} ran. An operation of less
 * than a millisecond costs two clock readings, and is not recorded. Thread-safe.
 *
 * <pre>{@code
 * long start = stalls.start();
 * file.force();
 * stalls.end(StallCause.DISK, start);
 * }</pre>
 */
public final class StallLog {

  private static final long MIN_STALL_NANOS = 1_000_000;
  private static final int MAX_STALLS_PER_CAUSE = 64;

  /** A cause explains a delay if its operations took at least this share of the time. */
  private static final double MIN_SHARE = 1.0 / 3;

  private record Stall(long startNanos, long endNanos) {}

  private final LongSupplier nanoClock;

  /** The stalls of each cause, oldest first and without overlaps. */
  private final Map<StallCause, ArrayDeque<Stall>> stalls = new EnumMap<>(StallCause.class);

  /** Creates an empty log on a monotonic clock, such as {@code TimeSource.nanos}. */
  public StallLog(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /** Returns the start time of an operation, to be passed to {@link #end}. */
  public long start() {
    return nanoClock.getAsLong();
  }

  /**
   * Records that an operation has ended. Call this method before completing the writes that waited
   * for the operation.
   */
  public void end(StallCause cause, long startNanos) {
    if (nanoClock.getAsLong() - startNanos >= MIN_STALL_NANOS) {
      add(cause, startNanos);
    }
  }

  /** Returns why a write that completes at this moment took the given, positive time. */
  public synchronized StallCause causeOfDelay(long delayNanos) {
    boolean waitedForDisk =
        explains(StallCause.DISK, delayNanos) || explains(StallCause.REPLICATION, delayNanos);
    for (StallCause cause : stalls.keySet()) {
      if ((waitedForDisk || !cause.isBackground()) && explains(cause, delayNanos)) {
        return cause;
      }
    }
    return StallCause.OTHER;
  }

  /** Returns the duration of the longest stall that ended within the given time; 0 for none. */
  public synchronized long longestNanos(StallCause cause, long withinNanos) {
    long now = nanoClock.getAsLong();
    return stalls.getOrDefault(cause, new ArrayDeque<>()).stream()
        .filter(stall -> now - stall.endNanos() < withinNanos)
        .mapToLong(stall -> stall.endNanos() - stall.startNanos())
        .max()
        .orElse(0);
  }

  private synchronized void add(StallCause cause, long startNanos) {
    ArrayDeque<Stall> recent = stalls.computeIfAbsent(cause, _ -> new ArrayDeque<>());
    long start = startNanos;
    while (!recent.isEmpty() && recent.getLast().endNanos() - start >= 0) {
      start += Math.min(recent.removeLast().startNanos() - start, 0);
    }
    if (recent.size() == MAX_STALLS_PER_CAUSE) {
      recent.removeFirst();
    }
    recent.add(new Stall(start, nanoClock.getAsLong()));
  }

  private boolean explains(StallCause cause, long delayNanos) {
    ArrayDeque<Stall> recent = stalls.get(cause);
    if (recent == null) {
      return false;
    }
    long now = nanoClock.getAsLong();
    // A delay that began before the oldest remembered stall is judged by its later part.
    long judgedNanos =
        recent.size() == MAX_STALLS_PER_CAUSE
            ? Math.min(delayNanos, now - recent.getFirst().startNanos())
            : delayNanos;
    long stalledNanos = 0;
    for (Stall stall : recent) {
      stalledNanos +=
          Math.min(now - stall.startNanos(), judgedNanos)
              - Math.min(now - stall.endNanos(), judgedNanos);
    }
    return stalledNanos >= judgedNanos * MIN_SHARE;
  }
}

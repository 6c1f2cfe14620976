package io.escrowmq.benchmarks.speed;

import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.HdrHistogram.Histogram;

/**
 * Compares sends with the machine's stalls, for each second of the wall clock. A send belongs to
 * the second in which it was due, and a stall to every second that it overlaps. A second is
 * <em>quiet</em> if both probes stayed under 10 ms.
 */
final class LatencyTimeline {

  static final long SLOW_SEND_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private static final long STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Instant start;
  private final long startNanos;
  private final StallProbes.Stalls stalls;
  private final Map<Long, Long> diskNanos;
  private final Map<Long, Long> sleepNanos;
  private final Map<Long, Long> pauseNanos;

  /** The sends of one second, and its longest sample of each kind in {@link StallProbes.Stalls}. */
  record Second(Sends sends, long diskNanos, long sleepNanos, long pauseNanos, boolean quiet) {}

  /**
   * A summary of sends.
   *
   * @param slow the number of sends over 20 ms
   * @param slowWhileQuiet the number of those sends that overlap only quiet seconds
   */
  record Sends(Instant slowestDue, long slowestNanos, long slow, long slowWhileQuiet) {
    Sends plus(Sends other) {
      Sends slower = other.slowestNanos > slowestNanos ? other : this;
      return new Sends(
          slower.slowestDue,
          slower.slowestNanos,
          slow + other.slow,
          slowWhileQuiet + other.slowWhileQuiet);
    }
  }

  /** {@code start} and {@code startNanos} are simultaneous readings of the two clocks. */
  LatencyTimeline(Instant start, long startNanos, StallProbes.Stalls stalls) {
    this.start = start;
    this.startNanos = startNanos;
    this.stalls = stalls;
    this.diskNanos = longestBySecond(stalls.disk());
    this.sleepNanos = longestBySecond(stalls.sleep());
    this.pauseNanos = longestBySecond(stalls.pauses());
  }

  LatencyResult result(List<Interval> sends, Measurement measurement) {
    Histogram latencies = new Histogram(3);
    Map<Long, Sends> bySecond = new TreeMap<>();
    for (Interval send : sends) {
      long nanos = nanosWithoutPauses(send);
      latencies.recordValue(nanos);
      int slow = nanos > SLOW_SEND_NANOS ? 1 : 0;
      int slowWhileQuiet = slow > 0 && secondsOf(send).allMatch(this::isQuiet) ? 1 : 0;
      Instant due = start.plusNanos(send.startNanos() - startNanos);
      bySecond.merge(
          secondOf(send.startNanos()), new Sends(due, nanos, slow, slowWhileQuiet), Sends::plus);
    }
    List<Second> seconds =
        bySecond.entrySet().stream()
            .map(entry -> summary(entry.getKey(), entry.getValue()))
            .toList();
    return new LatencyResult(
        latencies, histogram(stalls.disk()), histogram(stalls.sleep()), seconds, measurement);
  }

  private long nanosWithoutPauses(Interval send) {
    long nanos = send.nanos();
    for (Interval pause : stalls.pauses()) {
      nanos -= send.overlapNanos(pause);
    }
    return nanos;
  }

  private Second summary(long second, Sends sends) {
    return new Second(
        sends,
        diskNanos.getOrDefault(second, 0L),
        sleepNanos.getOrDefault(second, 0L),
        pauseNanos.getOrDefault(second, 0L),
        isQuiet(second));
  }

  private boolean isQuiet(long second) {
    return diskNanos.getOrDefault(second, 0L) < STALL_NANOS
        && sleepNanos.getOrDefault(second, 0L) < STALL_NANOS;
  }

  private Map<Long, Long> longestBySecond(List<Interval> samples) {
    Map<Long, Long> longest = new HashMap<>();
    for (Interval sample : samples) {
      secondsOf(sample).forEach(second -> longest.merge(second, sample.nanos(), Math::max));
    }
    return longest;
  }

  private LongStream secondsOf(Interval interval) {
    return LongStream.rangeClosed(secondOf(interval.startNanos()), secondOf(interval.endNanos()));
  }

  private long secondOf(long nanoTime) {
    return start.getEpochSecond()
        + Math.floorDiv(start.getNano() + nanoTime - startNanos, SECOND_NANOS);
  }

  private static Histogram histogram(List<Interval> samples) {
    Histogram nanos = new Histogram(3);
    samples.forEach(sample -> nanos.recordValue(sample.nanos()));
    return nanos;
  }
}

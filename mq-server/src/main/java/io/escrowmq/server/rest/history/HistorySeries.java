package io.escrowmq.server.rest.history;

import io.escrowmq.broker.history.SeriesInterval;
import io.escrowmq.server.rest.ApiException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The history of a topic, a group or all traffic.
 *
 * @param stepMinutes the length of each point
 * @param points the points, oldest first. A step in which no broker recorded a sample has no point
 * @param missingBrokers the brokers that did not respond, and whose share is missing
 */
record HistorySeries(
    Instant from,
    Instant to,
    int stepMinutes,
    List<HistoryPoint> points,
    List<String> missingBrokers) {

  /** Each step is a multiple of the shorter ones, so a stored interval lies within one point. */
  private static final List<Integer> STEPS_MINUTES = List.of(1, 5, 15, 60, 360, 1440);

  private static final int MAX_DEFAULT_POINTS = 400;
  private static final int MAX_DEFAULT_STEP_MINUTES = 60;
  private static final long MINUTE_MS = 60_000;

  static HistorySeries of(
      List<SeriesInterval> intervals, long fromMs, long toMs, @Nullable Integer requestedMinutes) {
    long stepMs =
        intervals.stream()
            .mapToLong(SeriesInterval::lengthMs)
            .reduce(step(toMs - fromMs, requestedMinutes) * MINUTE_MS, Math::max);
    List<HistoryPoint> points = new ArrayList<>();
    intervals.stream()
        .collect(
            Collectors.groupingBy(
                it -> it.startMs() / stepMs * stepMs, TreeMap::new, Collectors.toList()))
        .forEach((startMs, parts) -> points.add(HistoryPoint.of(startMs, parts)));
    return new HistorySeries(
        Instant.ofEpochMilli(fromMs),
        Instant.ofEpochMilli(toMs),
        (int) (stepMs / MINUTE_MS),
        points,
        List.of());
  }

  private static int step(long rangeMs, @Nullable Integer requestedMinutes) {
    if (requestedMinutes == null) {
      long needed =
          Math.min(MAX_DEFAULT_STEP_MINUTES, Math.ceilDiv(rangeMs, MAX_DEFAULT_POINTS * MINUTE_MS));
      return STEPS_MINUTES.stream().filter(it -> it >= needed).findFirst().orElseThrow();
    }
    if (!STEPS_MINUTES.contains(requestedMinutes)) {
      throw ApiException.invalid(
          "The history has no step of " + requestedMinutes + " minutes",
          "Use one of " + STEPS_MINUTES + " minutes.");
    }
    return requestedMinutes;
  }

  /** Adds up the series of several brokers, which must have the same step. */
  static HistorySeries sum(List<HistorySeries> parts, List<String> missingBrokers) {
    int brokers = parts.size() + missingBrokers.size();
    List<HistoryPoint> points =
        parts.stream()
            .flatMap(it -> it.points().stream())
            .collect(Collectors.groupingBy(HistoryPoint::at, TreeMap::new, Collectors.toList()))
            .values()
            .stream()
            .map(it -> HistoryPoint.sum(it, it.size() < brokers))
            .toList();
    HistorySeries first = parts.getFirst();
    return new HistorySeries(first.from, first.to, first.stepMinutes, points, missingBrokers);
  }
}

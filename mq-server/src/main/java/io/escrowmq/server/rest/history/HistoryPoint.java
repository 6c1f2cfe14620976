package io.escrowmq.server.rest.history;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.broker.history.SeriesInterval;
import io.escrowmq.broker.history.SeriesValues;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One step of a series. Rates are averages over the time in which the broker was running. With
 * several brokers, peaks and lag are the sums of the brokers' highest values.
 *
 * @param at the start of the step
 * @param in the accepted messages; for a group, those of its topics
 * @param out the deliveries to consumers, including redeliveries
 * @param peakInPerSecond the highest rate of accepted messages in a sample
 * @param peakOutPerSecond the highest rate of deliveries in a sample
 * @param lag the highest lag in a sample
 * @param deadLetters the new dead letters
 * @param acknowledgeP50Ms the highest median acknowledgement latency in a sample; only in the
 *     totals, and absent without sends
 * @param acknowledgeP99Ms the same for the 99th percentile
 * @param partial whether some brokers have no sample in this step
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
record HistoryPoint(
    Instant at,
    long in,
    long out,
    double inPerSecond,
    double outPerSecond,
    double peakInPerSecond,
    double peakOutPerSecond,
    long lag,
    long deadLetters,
    @Nullable Double acknowledgeP50Ms,
    @Nullable Double acknowledgeP99Ms,
    boolean partial) {

  static HistoryPoint of(long startMs, List<SeriesInterval> intervals) {
    SeriesValues values =
        intervals.stream()
            .map(SeriesInterval::values)
            .reduce(SeriesValues.ZERO, SeriesValues::merge);
    double seconds = intervals.stream().mapToLong(SeriesInterval::observedMs).sum() / 1000.0;
    double inRate = values.in() / seconds;
    double outRate = values.out() / seconds;
    // Stored peaks are rounded, and must not appear below the average.
    return new HistoryPoint(
        Instant.ofEpochMilli(startMs),
        values.in(),
        values.out(),
        inRate,
        outRate,
        Math.max(inRate, values.peakInPerMinute() / 60.0),
        Math.max(outRate, values.peakOutPerMinute() / 60.0),
        values.lag(),
        values.deadLetters(),
        latencyMs(values.acknowledgeP50Us()),
        latencyMs(values.acknowledgeP99Us()),
        false);
  }

  private static @Nullable Double latencyMs(long us) {
    return us == 0 ? null : us / 1000.0;
  }

  /** Adds up the points of several brokers for the same step. */
  static HistoryPoint sum(List<HistoryPoint> points, boolean partial) {
    return new HistoryPoint(
        points.getFirst().at,
        points.stream().mapToLong(HistoryPoint::in).sum(),
        points.stream().mapToLong(HistoryPoint::out).sum(),
        points.stream().mapToDouble(HistoryPoint::inPerSecond).sum(),
        points.stream().mapToDouble(HistoryPoint::outPerSecond).sum(),
        points.stream().mapToDouble(HistoryPoint::peakInPerSecond).sum(),
        points.stream().mapToDouble(HistoryPoint::peakOutPerSecond).sum(),
        points.stream().mapToLong(HistoryPoint::lag).sum(),
        points.stream().mapToLong(HistoryPoint::deadLetters).sum(),
        points.stream()
            .map(HistoryPoint::acknowledgeP50Ms)
            .filter(Objects::nonNull)
            .max(Double::compare)
            .orElse(null),
        points.stream()
            .map(HistoryPoint::acknowledgeP99Ms)
            .filter(Objects::nonNull)
            .max(Double::compare)
            .orElse(null),
        partial);
  }
}

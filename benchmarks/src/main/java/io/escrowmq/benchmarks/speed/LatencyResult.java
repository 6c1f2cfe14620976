package io.escrowmq.benchmarks.speed;

import java.util.List;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/**
 * The latencies of sends at a fixed rate, and the machine's stalls during the same time.
 *
 * @param sends the nanoseconds from the time at which each send was scheduled until its
 *     acknowledgement, without the pauses of this JVM
 * @param disk the nanoseconds to overwrite and sync one block
 * @param sleep the nanoseconds by which a thread woke up late
 * @param seconds the wall-clock seconds of the measurement
 */
record LatencyResult(
    Histogram sends,
    Histogram disk,
    Histogram sleep,
    List<LatencyTimeline.Second> seconds,
    Measurement measurement) {

  static double millis(Histogram nanos, double percentile) {
    return nanos.getValueAtPercentile(percentile) / 1e6;
  }

  double millis(double percentile) {
    return millis(sends, percentile);
  }

  long sendsOver(long nanos) {
    return sends.getTotalCount() - sends.getCountBetweenValues(0, nanos);
  }

  LatencyResult plus(LatencyResult other) {
    return new LatencyResult(
        sum(sends, other.sends),
        sum(disk, other.disk),
        sum(sleep, other.sleep),
        Stream.concat(seconds.stream(), other.seconds.stream()).toList(),
        measurement.plus(other.measurement));
  }

  static Histogram sum(Histogram one, Histogram other) {
    Histogram sum = new Histogram(3);
    sum.add(one);
    sum.add(other);
    return sum;
  }
}

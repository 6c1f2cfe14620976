package io.escrowmq.benchmarks.speed;

import org.HdrHistogram.Histogram;

/**
 * The latencies of sends at a fixed rate, and the machine's stalls during the same time.
 *
 * @param sends the nanoseconds from the time at which each send was scheduled until its
 *     acknowledgement
 */
record LatencyResult(Histogram sends, StallProbes.Stalls stalls, Measurement measurement) {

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
        new StallProbes.Stalls(
            sum(stalls.disk(), other.stalls.disk()), sum(stalls.sleep(), other.stalls.sleep())),
        measurement.plus(other.measurement));
  }

  static Histogram sum(Histogram one, Histogram other) {
    Histogram sum = new Histogram(3);
    sum.add(one);
    sum.add(other);
    return sum;
  }
}

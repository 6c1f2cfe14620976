package io.escrowmq.server.metrics;

import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A histogram of durations in seconds, assembled from the node's statistics, which have one value
 * for each bucket.
 */
final class LatencyHistogram {

  private final Kind kind;
  private final SortedMap<Double, Long> buckets = new TreeMap<>();
  private double sumSeconds;

  private LatencyHistogram(Kind kind) {
    this.kind = kind;
  }

  enum Kind {
    DECISION(
        "escrowmq_broker_transaction_decision_",
        "ms",
        1_000,
        "Time from the half message to the decision."),
    ACKNOWLEDGE(
        "escrowmq_broker_acknowledge_",
        "us",
        1_000_000,
        "Time from a message's arrival until it was stored and acknowledged to its sender.");

    private final String name;
    private final String statisticPrefix;
    private final double perSecond;
    private final String help;

    Kind(String name, String unit, double perSecond, String help) {
      this.name = name;
      this.statisticPrefix = name + unit + "_";
      this.perSecond = perSecond;
      this.help = help;
    }
  }

  /** Builds the histogram, and removes its buckets and its sum from the given values. */
  static LatencyHistogram extractFrom(Map<String, Long> values, Kind kind) {
    LatencyHistogram histogram = new LatencyHistogram(kind);
    values.entrySet().removeIf(value -> histogram.tryAdd(value.getKey(), value.getValue()));
    return histogram;
  }

  void addTo(MetricSnapshots.Builder snapshots) {
    if (buckets.isEmpty()) {
      return;
    }
    ClassicHistogramBuckets.Builder counts = ClassicHistogramBuckets.builder();
    buckets.forEach(counts::bucket);
    snapshots.metricSnapshot(
        HistogramSnapshot.builder()
            .name(kind.name + "seconds")
            .help(kind.help)
            .dataPoint(
                HistogramDataPointSnapshot.builder()
                    .classicHistogramBuckets(counts.build())
                    .sum(sumSeconds)
                    .build())
            .build());
  }

  private boolean tryAdd(String name, long value) {
    if (!name.startsWith(kind.statisticPrefix)) {
      return false;
    }
    String suffix = name.substring(kind.statisticPrefix.length());
    if (suffix.equals("sum")) {
      sumSeconds = value / kind.perSecond;
      return true;
    }
    if (!suffix.startsWith("bucket_")) {
      return false;
    }
    String bound = suffix.substring("bucket_".length());
    buckets.put(
        bound.equals("inf") ? Double.POSITIVE_INFINITY : Long.parseLong(bound) / kind.perSecond,
        value);
    return true;
  }
}

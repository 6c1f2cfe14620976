package io.escrowmq.server.metrics;

import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Collects labeled gauges by name. A gauge whose name ends in {@code _total} is exported as a
 * counter. Thread-safe.
 */
final class GaugeCollector {

  /**
   * A metric with more series omits those with the value 0, to spare the monitoring system. Sums
   * stay complete, and no alert depends on such a series.
   */
  private static final int MAX_SERIES_WITH_ZEROS = 10_000;

  private static final String COUNTER_SUFFIX = "_total";

  private final Map<String, Map<Labels, Long>> gauges = new TreeMap<>();

  private Map<Labels, Long> series(String name) {
    return gauges.computeIfAbsent(name, _ -> new TreeMap<>());
  }

  /** Adds the value to the series. Values with the same name and labels are summed. */
  synchronized void add(String name, Labels labels, long value) {
    series(name).merge(labels, value, Long::sum);
  }

  synchronized void max(String name, Labels labels, long value) {
    series(name).merge(labels, value, Math::max);
  }

  /** Records a server-wide value, without labels. Of several values, the largest is kept. */
  synchronized void max(String name, long value) {
    max(name, Labels.EMPTY, value);
  }

  synchronized long maxValue(String name) {
    return series(name).values().stream().mapToLong(Long::longValue).max().orElse(0);
  }

  /** Exports the same series under a second name. */
  synchronized void copy(String name, String otherName) {
    gauges.put(otherName, series(name));
  }

  synchronized void addTo(MetricSnapshots.Builder snapshots, MetricHelp help) {
    gauges.forEach((name, series) -> {
      List<Map.Entry<Labels, Long>> limited =
          series.entrySet().stream()
              .filter(it -> it.getValue() != 0 || series.size() <= MAX_SERIES_WITH_ZEROS)
              .toList();
      snapshots.metricSnapshot(
          name.endsWith(COUNTER_SUFFIX)
              ? counter(name, help, limited)
              : gauge(name, help, limited));
    });
  }

  private static MetricSnapshot gauge(
      String name, MetricHelp help, List<Map.Entry<Labels, Long>> series) {
    GaugeSnapshot.Builder gauge = GaugeSnapshot.builder().name(name).help(help.of(name));
    series.forEach(it ->
        gauge.dataPoint(
            GaugeDataPointSnapshot.builder()
                .labels(it.getKey())
                .value((double) it.getValue())
                .build()));
    return gauge.build();
  }

  private static MetricSnapshot counter(
      String name, MetricHelp help, List<Map.Entry<Labels, Long>> series) {
    String bare = name.substring(0, name.length() - COUNTER_SUFFIX.length());
    CounterSnapshot.Builder counter = CounterSnapshot.builder().name(bare).help(help.of(name));
    series.forEach(it ->
        counter.dataPoint(
            CounterDataPointSnapshot.builder()
                .labels(it.getKey())
                .value((double) it.getValue())
                .build()));
    return counter.build();
  }
}

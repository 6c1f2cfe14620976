package io.escrowmq.protocol.net;

import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;

/** The metric values and the in-flight requests of one listener. Thread-safe. */
public final class TrafficMetrics {

  private final Map<TrafficMetric, LongAdder> values = new EnumMap<>(TrafficMetric.class);
  private final InFlightRequestCounter requests = new InFlightRequestCounter();

  /** Starts with all values at zero. */
  public TrafficMetrics() {
    for (TrafficMetric metric : TrafficMetric.values()) {
      values.put(metric, new LongAdder());
    }
  }

  /** Increments a counter. */
  public void count(TrafficMetric counter) {
    add(counter, 1);
  }

  /** Changes a gauge by a positive or negative amount. */
  public void add(TrafficMetric gauge, long delta) {
    Objects.requireNonNull(values.get(gauge)).add(delta);
  }

  /** The current value. Concurrent updates may or may not be included. */
  public long value(TrafficMetric metric) {
    return Objects.requireNonNull(values.get(metric)).sum();
  }

  /** The requests that {@link TcpListener#drain} waits for. */
  public InFlightRequestCounter requests() {
    return requests;
  }

  /** The values of the given metrics by their published names, in a modifiable map. */
  public Map<String, Long> statistics(TrafficMetric... metrics) {
    Map<String, Long> statistics = new LinkedHashMap<>();
    for (TrafficMetric metric : metrics) {
      statistics.put(metric.name().toLowerCase(Locale.ROOT).replace('_', '-'), value(metric));
    }
    return statistics;
  }
}

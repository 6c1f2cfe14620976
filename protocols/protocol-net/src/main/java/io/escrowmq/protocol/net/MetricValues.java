package io.escrowmq.protocol.net;

import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;

/**
 * The values of counters and gauges. Thread-safe.
 *
 * @param <M> the metrics; {@code CALLS_REFUSED_TOTAL} is published as {@code calls-refused-total}
 */
public class MetricValues<M extends Enum<M>> {

  private final Map<M, LongAdder> values;

  /** Starts with all values at zero. */
  public MetricValues(Class<M> metrics) {
    this.values = new EnumMap<>(metrics);
    for (M metric : metrics.getEnumConstants()) {
      values.put(metric, new LongAdder());
    }
  }

  /** Increments a counter. */
  public void count(M counter) {
    add(counter, 1);
  }

  /** Changes a gauge by a positive or negative amount. */
  public void add(M gauge, long delta) {
    Objects.requireNonNull(values.get(gauge)).add(delta);
  }

  /** The current value. Concurrent updates may or may not be included. */
  public long value(M metric) {
    return Objects.requireNonNull(values.get(metric)).sum();
  }

  /** The values of the given metrics by their published names, in a modifiable map. */
  @SafeVarargs
  public final Map<String, Long> statistics(M... metrics) {
    Map<String, Long> statistics = new LinkedHashMap<>();
    for (M metric : metrics) {
      statistics.put(metric.name().toLowerCase(Locale.ROOT).replace('_', '-'), value(metric));
    }
    return statistics;
  }
}

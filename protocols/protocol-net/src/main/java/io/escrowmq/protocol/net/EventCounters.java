package io.escrowmq.protocol.net;

import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts events since startup, for metrics. Thread-safe.
 *
 * @param <E> the events; {@code CALLS_REFUSED} becomes the statistic {@code calls-refused-total}
 */
public final class EventCounters<E extends Enum<E>> {

  private final Map<E, LongAdder> counts;

  /** Creates counters that start at zero. */
  public EventCounters(Class<E> events) {
    this.counts = new EnumMap<>(events);
    for (E event : events.getEnumConstants()) {
      counts.put(event, new LongAdder());
    }
  }

  /** Increments the counter of an event. */
  public void count(E event) {
    LongAdder count = counts.get(event);
    if (count != null) {
      count.increment();
    }
  }

  /** Adds the counters to the statistics, in the order of the enum constants. */
  public void addTo(Map<String, Long> statistics) {
    counts.forEach((event, count) ->
        statistics.put(
            event.name().toLowerCase(Locale.ROOT).replace('_', '-') + "-total", count.sum()));
  }
}

package io.escrowmq.broker.runtime;

import io.escrowmq.spi.protocol.BrokerStatistics;
import io.escrowmq.spi.protocol.Flow;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/** A histogram of durations, cumulative since the start of the process. Thread-safe. */
public class DurationHistogram {
  private final String name;
  private final long[] upperBounds;
  private final LongAdder[] counts;
  private final LongAdder sum = new LongAdder();

  /**
   * @param name the prefix of the statistics' names, ending in the unit
   * @param upperBounds the inclusive upper bounds, ascending, of all buckets except the last, which
   *     is unbounded
   */
  DurationHistogram(String name, long... upperBounds) {
    this.name = name;
    this.upperBounds = upperBounds;
    this.counts = new LongAdder[upperBounds.length + 1];
    Arrays.setAll(counts, _ -> new LongAdder());
  }

  public void add(long duration) {
    add(duration, 1);
  }

  void add(long duration, int times) {
    int found = Arrays.binarySearch(upperBounds, duration);
    counts[found < 0 ? -found - 1 : found].add(times);
    sum.add(duration * times);
  }

  /**
   * Adds each bucket's count and the sum of all durations to the statistics. These values can be
   * summed across shards.
   */
  public void addTo(Map<String, Long> statistics) {
    for (int i = 0; i < counts.length; i++) {
      String bound =
          i < upperBounds.length ? Long.toString(upperBounds[i]) : BrokerStatistics.UNBOUNDED;
      statistics.put(name + BrokerStatistics.BUCKET_INFIX + bound, counts[i].sum());
    }
    statistics.put(name + BrokerStatistics.SUM_SUFFIX, sum.sum());
  }

  Flow.Times snapshot() {
    List<Long> now = Arrays.stream(counts).map(LongAdder::sum).toList();
    return new Flow.Times(Arrays.stream(upperBounds).boxed().toList(), now, sum.sum());
  }
}

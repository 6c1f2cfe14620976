package io.escrowmq.benchmarks.speed;

import java.util.AbstractList;
import java.util.List;
import java.util.stream.LongStream;

/**
 * Collects intervals in primitive arrays, because millions of objects would lengthen the garbage
 * collections during a measurement. Thread-safe.
 */
final class IntervalLog {

  private final LongStream.Builder times = LongStream.builder();

  synchronized void add(long startNanos, long endNanos) {
    times.add(startNanos).add(endNanos);
  }

  /** Returns the intervals. The log cannot be used afterwards. */
  synchronized List<Interval> finish() {
    long[] all = times.build().toArray();
    return new AbstractList<>() {
      @Override
      public Interval get(int index) {
        return new Interval(all[2 * index], all[2 * index + 1]);
      }

      @Override
      public int size() {
        return all.length / 2;
      }
    };
  }
}

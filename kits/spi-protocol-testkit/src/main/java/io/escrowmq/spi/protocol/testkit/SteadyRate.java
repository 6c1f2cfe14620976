package io.escrowmq.spi.protocol.testkit;

import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Measures the rate of events after an initial burst, as a median, so that a brief stall of the
 * machine hardly affects the result. Thread-safe.
 */
public final class SteadyRate {

  private final int skipped;
  private final int measured;
  private final List<Long> nanos = new ArrayList<>();

  /**
   * Creates a measurement that ignores the first {@code skipped} events, and measures the next
   * {@code measured} events.
   */
  public SteadyRate(int skipped, int measured) {
    this.skipped = skipped;
    this.measured = measured;
  }

  /** Records an event. */
  public synchronized void count() {
    nanos.add(TimeSource.system().nanos());
  }

  /** Whether all events to be skipped and measured have been recorded. */
  public synchronized boolean isComplete() {
    return nanos.size() >= skipped + measured;
  }

  /**
   * Returns the events per second, as the median of the rates between pairs of events. Only pairs
   * that span at least a third of the measured events are used.
   */
  public synchronized double perSecond() {
    List<Double> rates = new ArrayList<>();
    for (int from = skipped; from < skipped + measured; from++) {
      for (int to = from + measured / 3; to < skipped + measured; to++) {
        rates.add((to - from) * 1e9 / (double) (nanos.get(to) - nanos.get(from)));
      }
    }
    Collections.sort(rates);
    return rates.get(rates.size() / 2);
  }
}

package io.escrowmq.benchmarks.harness;

import java.util.ArrayList;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;

/**
 * The results of repeated rounds of one measurement, for example of one server. Ratios pair each
 * round with the same round of another {@code RoundResults}, because compared measurements
 * alternate.
 */
public final class RoundResults {

  private final List<LoadResult> all = new ArrayList<>();

  public void add(LoadResult round) {
    all.add(round);
  }

  /** Adds a round unless its number is negative, which marks a warm-up round. */
  public void add(int number, LoadResult round) {
    if (number >= 0) {
      all.add(round);
    }
  }

  /** Returns all rounds combined into one result. */
  public LoadResult sum() {
    Histogram latency = new Histogram(3);
    all.forEach(round -> latency.add(round.latency()));
    return new LoadResult(
        all.stream().mapToLong(LoadResult::operations).sum(),
        all.stream().mapToLong(LoadResult::bytes).sum(),
        all.stream().mapToLong(LoadResult::nanos).sum(),
        latency);
  }

  /** Formats the combined result and its ratio to a baseline. */
  public String formatAgainst(RoundResults other, String otherName) {
    return BenchmarkSetup.format(
        "%s   = %.2f of %s, median round %.2f",
        sum(), sum().perSecond() / other.sum().perSecond(), otherName, medianRatio(other));
  }

  /** Returns the median, over all rounds, of this rate divided by the other rate. */
  public double medianRatio(RoundResults other) {
    return median(other, LoadResult::perSecond);
  }

  /**
   * Returns the median, over all rounds, of this latency percentile divided by the same percentile
   * of the other series.
   */
  public double medianRatio(RoundResults other, double percentile) {
    return median(other, round -> round.millis(percentile));
  }

  private double median(RoundResults other, ToDoubleFunction<LoadResult> figure) {
    return median(
        IntStream.range(0, all.size())
            .mapToObj(
                i -> figure.applyAsDouble(all.get(i)) / figure.applyAsDouble(other.all.get(i)))
            .toList());
  }

  public static double median(List<Double> figures) {
    return figures.stream().sorted().skip(figures.size() / 2).findFirst().orElseThrow();
  }
}

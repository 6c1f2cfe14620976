package io.escrowmq.benchmarks.harness;

import java.util.ArrayList;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;

/**
 * The results of repeated rounds of one measurement, which alternate with the rounds of another.
 */
public final class Turns {

  private final List<Measurement> all = new ArrayList<>();

  public void add(Measurement turn) {
    all.add(turn);
  }

  /**
   * Adds a round unless its number is negative, which marks a warm-up round.
   */
  public void add(int number, Measurement turn) {
    if (number >= 0) {
      all.add(turn);
    }
  }

  /**
   * Returns all rounds combined into one result.
   */
  public Measurement sum() {
    Histogram latency = new Histogram(3);
    all.forEach(turn -> latency.add(turn.latency()));
    return new Measurement(
        all.stream().mapToLong(Measurement::operations).sum(),
        all.stream().mapToLong(Measurement::bytes).sum(),
        all.stream().mapToLong(Measurement::nanos).sum(),
        latency);
  }

  /**
   * Formats the combined result and its ratio to a baseline.
   */
  public String beside(Turns other, String otherName) {
    return Setup.format(
        "%s   = %.2f of %s, median turn %.2f",
        sum(), sum().perSecond() / other.sum().perSecond(), otherName, medianRatio(other));
  }

  /**
   * Returns the median, over all rounds, of this rate divided by the other rate.
   */
  public double medianRatio(Turns other) {
    return median(other, Measurement::perSecond);
  }

  /**
   * Returns the median, over all rounds, of this latency percentile divided by the same percentile of the other series.
   */
  public double medianRatio(Turns other, double percentile) {
    return median(other, turn -> turn.millis(percentile));
  }

  private double median(Turns other, ToDoubleFunction<Measurement> figure) {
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

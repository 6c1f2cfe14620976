package io.escrowmq.benchmarks.harness;

import java.util.ArrayList;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;

/** Several measurements of one thing, taken in turns with those of another. */
public final class Turns {

  private final List<Measurement> all = new ArrayList<>();

  public void add(Measurement turn) {
    all.add(turn);
  }

  /** Adds a turn unless its number is negative: those are the ones that warm up. */
  public void add(int number, Measurement turn) {
    if (number >= 0) {
      all.add(turn);
    }
  }

  /** All turns as one. */
  public Measurement sum() {
    Histogram latency = new Histogram(3);
    all.forEach(turn -> latency.add(turn.latency()));
    return new Measurement(
        all.stream().mapToLong(Measurement::operations).sum(),
        all.stream().mapToLong(Measurement::bytes).sum(),
        all.stream().mapToLong(Measurement::nanos).sum(),
        latency);
  }

  /** The figures of all turns, and how they compare with those of something simpler. */
  public String beside(Turns other, String otherName) {
    return Setup.format(
        "%s   = %.2f of %s, median turn %.2f",
        sum(), sum().perSecond() / other.sum().perSecond(), otherName, medianRatio(other));
  }

  /** The median, over the turns, of this rate divided by the other's. */
  public double medianRatio(Turns other) {
    return median(other, Measurement::perSecond);
  }

  /** The median, over the turns, of a percentile of this latency divided by that of the other's. */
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

package io.escrowmq.benchmarks.growth;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import java.util.List;
import java.util.stream.IntStream;

/**
 * One server cost measured at several sizes, each ten times the previous size. The growth exponent
 * is 0 for a constant cost, 1 for a linear cost and 2 for a quadratic cost.
 *
 * @param name the name of the cost
 * @param measure the kind of the values
 * @param figures the values in seconds or bytes, in order of size
 */
record ScalingResult(String name, GrowthMeasure measure, List<Double> figures) {

  ScalingResult {
    if (figures.size() < 2) {
      throw new IllegalArgumentException(
          "at least two values are required to compute growth: " + figures);
    }
    figures = List.copyOf(figures);
  }

  /** Creates a row from the values of one cost, given in order of size. */
  static ScalingResult of(List<GrowthScenario.MeasuredValue> measuredValues) {
    GrowthScenario.MeasuredValue first = measuredValues.getFirst();
    return new ScalingResult(
        first.name(),
        first.measure(),
        measuredValues.stream().map(GrowthScenario.MeasuredValue::figure).toList());
  }

  /** Returns the growth exponent from the first size to the last. */
  double exponent() {
    int steps = figures.size() - 1;
    return between(0, steps) / steps;
  }

  /**
   * Returns the largest exponent between consecutive sizes. The overall exponent hides a cost that
   * only starts to grow at a large size.
   */
  double steepestStep() {
    return IntStream.range(1, figures.size())
        .mapToDouble(size -> between(size - 1, size))
        .max()
        .orElseThrow();
  }

  /** Returns whether the cost exceeds its growth limit. */
  boolean isTooSteep() {
    return exponent() > measure.limit() || steepestStep() > measure.stepLimit();
  }

  private double between(int size, int later) {
    return Math.log10(floored(figures.get(later)) / floored(figures.get(size)));
  }

  private double floored(double figure) {
    return Math.max(figure, measure.floor());
  }

  static String heading(String title, List<Integer> sizes) {
    StringBuilder line = new StringBuilder(BenchmarkSetup.format("%-46s", title));
    sizes.forEach(size -> line.append(BenchmarkSetup.format("%,11d", size)));
    return line + "  exponent  steepest step";
  }

  @Override
  public String toString() {
    StringBuilder line = new StringBuilder(BenchmarkSetup.format("  %-44s", name));
    for (double figure : figures) {
      line.append(BenchmarkSetup.format("%11s", measure.text(figure)));
    }
    if (figures.stream().allMatch(figure -> figure <= measure.floor())) {
      return line + "      flat";
    }
    line.append(BenchmarkSetup.format("%10.2f%15.2f", exponent(), steepestStep()));
    if (isTooSteep()) {
      line.append(BenchmarkSetup.format("  <-- ABOVE %.1f", measure.limit()));
    }
    return line.toString();
  }
}

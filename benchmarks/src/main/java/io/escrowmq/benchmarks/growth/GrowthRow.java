package io.escrowmq.benchmarks.growth;

import io.escrowmq.benchmarks.harness.Setup;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A cost of the server at several sizes, each ten times the one before. An exponent is 0 for a cost
 * that stays, 1 for one that grows with the size, 2 for one that grows with its square.
 *
 * @param name what costs it
 * @param measure what the figures are
 * @param figures seconds or bytes, in the order of the sizes
 */
record GrowthRow(String name, GrowthMeasure measure, List<Double> figures) {

  GrowthRow {
    if (figures.size() < 2) {
      throw new IllegalArgumentException("growth takes two figures: " + figures);
    }
    figures = List.copyOf(figures);
  }

  /** Of figures for the same cost, in the order of the sizes. */
  static GrowthRow of(List<Growing.Figure> figures) {
    Growing.Figure first = figures.getFirst();
    return new GrowthRow(
        first.name(), first.measure(), figures.stream().map(Growing.Figure::figure).toList());
  }

  /** From the first size to the last. */
  double exponent() {
    int steps = figures.size() - 1;
    return between(0, steps) / steps;
  }

  /**
   * The greatest from one size to the next: a cost that begins to grow late looks harmless from the
   * first size to the last.
   */
  double steepestStep() {
    return IntStream.range(1, figures.size())
        .mapToDouble(size -> between(size - 1, size))
        .max()
        .orElseThrow();
  }

  /** Whether the cost grows faster than it may. */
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
    StringBuilder line = new StringBuilder(Setup.format("%-46s", title));
    sizes.forEach(size -> line.append(Setup.format("%,11d", size)));
    return line + "  exponent  steepest step";
  }

  @Override
  public String toString() {
    StringBuilder line = new StringBuilder(Setup.format("  %-44s", name));
    for (double figure : figures) {
      line.append(Setup.format("%11s", measure.text(figure)));
    }
    if (figures.stream().allMatch(figure -> figure <= measure.floor())) {
      return line + "      flat";
    }
    line.append(Setup.format("%10.2f%15.2f", exponent(), steepestStep()));
    if (isTooSteep()) {
      line.append(Setup.format("  <-- ABOVE %.1f", measure.limit()));
    }
    return line.toString();
  }
}

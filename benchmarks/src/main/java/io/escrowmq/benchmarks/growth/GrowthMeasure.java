package io.escrowmq.benchmarks.growth;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;

/** The kind of a value measured by {@link GrowthBenchmark}, with its growth limit. */
enum GrowthMeasure {
  /** Seconds to create or list all entities. */
  TIME(0.010, 1.1),
  /** Seconds of server CPU time. The operating system counts it in hundredths of a second. */
  CPU(0.100, 1.1),
  /** Bytes in use on the server's heap after a garbage collection. */
  MEMORY(10e6, 1.1),
  /** Seconds to look up a single entity. */
  LOOK_UP(0.001, 0.2),
  /** The longest wait of unrelated work, in seconds. A single pause of the machine decides it. */
  STALL(0.5, 0.2),
  /** Seconds until group members that started together have completed the rebalance. */
  REBALANCE(2, 0.5);

  /**
   * How far the growth exponent between two consecutive sizes may exceed {@code limit}. Sizes
   * differ tenfold, so 0.3 (log10 of 2) tolerates a measurement error of a factor of two.
   */
  private static final double NOISE = 0.3;

  private final double floor;
  private final double limit;

  GrowthMeasure(double floor, double limit) {
    this.floor = floor;
    this.limit = limit;
  }

  /**
   * Returns the noise floor. Smaller values are rounded up to it, because noise dominates below it.
   */
  double floor() {
    return floor;
  }

  /**
   * Returns the maximum allowed growth exponent, where 0 is a constant cost and 1 is a cost that is
   * linear in the number of entities.
   */
  double limit() {
    return limit;
  }

  /** Returns the maximum allowed growth exponent from one size to the next. */
  double stepLimit() {
    return limit + NOISE;
  }

  String text(double figure) {
    if (this == MEMORY) {
      return BenchmarkSetup.format("%,.0f MB", figure / 1e6);
    }
    if (figure >= 1) {
      return BenchmarkSetup.format("%.1f s", figure);
    }
    return BenchmarkSetup.format(figure < 0.01 ? "%.2f ms" : "%.0f ms", figure * 1e3);
  }
}

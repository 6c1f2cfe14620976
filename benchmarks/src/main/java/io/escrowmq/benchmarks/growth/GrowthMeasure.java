package io.escrowmq.benchmarks.growth;

import io.escrowmq.benchmarks.harness.Setup;

/** What a figure of {@link GrowthBenchmark} is, and how fast it may grow. */
enum GrowthMeasure {
  /** Seconds to make or list all. */
  TIME(0.010, 1.1),
  /** Seconds of the server's processors; the system counts them in hundredths. */
  CPU(0.100, 1.1),
  /** Bytes in use on the server's heap after a collection. */
  MEMORY(10e6, 1.1),
  /** Seconds to find one of them, however many there are. */
  LOOK_UP(0.001, 0.2),
  /** Seconds until members that started together have shared out the queues. */
  SHARED_OUT(2, 0.5);

  /** How much steeper one of the steps may be: then the figure is off by a factor of two. */
  private static final double NOISE = 0.3;

  private final double floor;
  private final double limit;

  GrowthMeasure(double floor, double limit) {
    this.floor = floor;
    this.limit = limit;
  }

  /** What is less counts as so much: below it noise is greater than the figure. */
  double floor() {
    return floor;
  }

  /** The greatest exponent that passes. */
  double limit() {
    return limit;
  }

  /** The greatest exponent that passes from one size to the next. */
  double stepLimit() {
    return limit + NOISE;
  }

  String text(double figure) {
    if (this == MEMORY) {
      return Setup.format("%,.0f MB", figure / 1e6);
    }
    if (figure >= 1) {
      return Setup.format("%.1f s", figure);
    }
    return Setup.format(figure < 0.01 ? "%.2f ms" : "%.0f ms", figure * 1e3);
  }
}

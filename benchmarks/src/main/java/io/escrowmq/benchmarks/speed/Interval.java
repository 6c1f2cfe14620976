package io.escrowmq.benchmarks.speed;

/** The time between two readings of {@link System#nanoTime}. */
record Interval(long startNanos, long endNanos) {

  long nanos() {
    return endNanos - startNanos;
  }

  long overlapNanos(Interval other) {
    return Math.max(0, Math.min(endNanos, other.endNanos) - Math.max(startNanos, other.startNanos));
  }
}

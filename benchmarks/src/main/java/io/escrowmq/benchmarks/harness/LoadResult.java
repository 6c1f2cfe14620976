package io.escrowmq.benchmarks.harness;

import java.time.Duration;
import org.HdrHistogram.Histogram;

/**
 * A measured throughput with its latencies.
 *
 * @param operations the number of completed operations
 * @param bytes the total payload of the operations
 * @param nanos the elapsed time
 * @param latency the nanoseconds per operation
 */
public record LoadResult(long operations, long bytes, long nanos, Histogram latency) {

  public double perSecond() {
    return operations * 1e9 / nanos;
  }

  public double megabytesPerSecond() {
    return bytes * 1e3 / nanos;
  }

  /** Returns a copy with a different latency histogram. */
  public LoadResult withLatency(Histogram other) {
    return new LoadResult(operations, bytes, nanos, other);
  }

  /**
   * Returns a copy with the same duration but a different count, such as the number of sent
   * messages that are visible to consumers.
   */
  public LoadResult withOperations(long other) {
    return new LoadResult(other, bytes, nanos, latency);
  }

  public double millis(double percentile) {
    return latency.getValueAtPercentile(percentile) / 1e6;
  }

  /** Returns the CPU time per operation in microseconds, given the total CPU time. */
  public double cpuMicrosPerOperation(Duration cpu) {
    return cpu.toNanos() / 1e3 / operations;
  }

  /** Formats the results, followed by the server's CPU time per message if it is known. */
  public String formatWithCpu(Duration cpu) {
    return this
        + (cpu.isZero()
            ? ""
            : BenchmarkSetup.format("   server CPU %.0f us/message", cpuMicrosPerOperation(cpu)));
  }

  @Override
  public String toString() {
    return BenchmarkSetup.format(
        "%,10.0f/s %8.1f MB/s   p50 %7.3f  p99 %7.3f  p99.9 %7.3f ms",
        perSecond(), megabytesPerSecond(), millis(50), millis(99), millis(99.9));
  }
}

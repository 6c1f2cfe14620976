package io.escrowmq.benchmarks.harness;

import java.time.Duration;
import org.HdrHistogram.Histogram;

/**
 * A measured rate with its latencies.
 *
 * @param operations completed
 * @param bytes payload they carried
 * @param nanos how long it took
 * @param latency nanoseconds per operation
 */
public record Measurement(long operations, long bytes, long nanos, Histogram latency) {

  public double perSecond() {
    return operations * 1e9 / nanos;
  }

  public double megabytesPerSecond() {
    return bytes * 1e3 / nanos;
  }

  /** The same, with latencies that were taken in another way. */
  public Measurement withLatency(Histogram other) {
    return new Measurement(operations, bytes, nanos, other);
  }

  /** The same time, but another count: of messages that went one step further, or less far. */
  public Measurement withOperations(long other) {
    return new Measurement(other, bytes, nanos, latency);
  }

  public double millis(double percentile) {
    return latency.getValueAtPercentile(percentile) / 1e6;
  }

  /** Processor time of each operation, in microseconds, if all took so much. */
  public double micros(Duration cpu) {
    return cpu.toNanos() / 1e3 / operations;
  }

  /** Its figures, and what it cost the server's processors, if that is known. */
  public String beside(Duration cpu) {
    return this + (cpu.isZero() ? "" : Setup.format("   server CPU %.0f us/message", micros(cpu)));
  }

  @Override
  public String toString() {
    return Setup.format(
        "%,10.0f/s %8.1f MB/s   p50 %7.3f  p99 %7.3f  p99.9 %7.3f ms",
        perSecond(), megabytesPerSecond(), millis(50), millis(99), millis(99.9));
  }
}

package io.escrowmq.benchmarks.speed;

import java.util.function.LongBinaryOperator;

/**
 * CPU time and disk traffic; see {@link UsageMeter}.
 *
 * @param serverNanos the CPU time of all server processes
 * @param leaderNanos the CPU time of the first server process
 * @param compilerNanos the part of {@code serverNanos} that the JIT compilers used
 * @param clientNanos the CPU time of this process
 * @param deviceWrittenBytes the bytes written to the block device by any process, with metadata
 * @param deviceReadBytes the bytes read from the block device by any process
 */
record ResourceUsage(
    long serverNanos,
    long leaderNanos,
    long compilerNanos,
    long clientNanos,
    long deviceWrittenBytes,
    long deviceReadBytes) {

  ResourceUsage plus(ResourceUsage other) {
    return combine(other, Long::sum);
  }

  /**
   * Returns the usage since an earlier reading. A negative difference counts as 0: a counter can
   * decrease when the JVM ends idle compiler threads.
   */
  ResourceUsage since(ResourceUsage before) {
    return combine(before, (now, earlier) -> Math.max(0, now - earlier));
  }

  /** Returns this usage without bytes that the benchmark itself wrote. */
  ResourceUsage withoutWritten(long bytes) {
    return since(new ResourceUsage(0, 0, 0, 0, bytes, 0));
  }

  private ResourceUsage combine(ResourceUsage other, LongBinaryOperator operator) {
    return new ResourceUsage(
        operator.applyAsLong(serverNanos, other.serverNanos),
        operator.applyAsLong(leaderNanos, other.leaderNanos),
        operator.applyAsLong(compilerNanos, other.compilerNanos),
        operator.applyAsLong(clientNanos, other.clientNanos),
        operator.applyAsLong(deviceWrittenBytes, other.deviceWrittenBytes),
        operator.applyAsLong(deviceReadBytes, other.deviceReadBytes));
  }
}

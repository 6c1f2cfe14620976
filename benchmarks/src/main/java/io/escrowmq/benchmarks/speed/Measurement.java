package io.escrowmq.benchmarks.speed;

/** A number of messages, the time that they took, and the resources that they used. */
record Measurement(long messages, long nanos, ResourceUsage usage) {

  double perSecond() {
    return messages * 1e9 / nanos;
  }

  double perMessage(long total) {
    return total / (double) messages;
  }

  /** Returns the bytes written to the device per message, or NaN if the device has no counters. */
  double writtenPerMessage() {
    return usage.deviceWrittenBytes() == 0 ? Double.NaN : perMessage(usage.deviceWrittenBytes());
  }

  /** Returns the servers' CPU time in percent of one core. */
  double serverCorePercent() {
    return 100.0 * usage.serverNanos() / nanos;
  }

  /** Returns the part of {@link #serverCorePercent} that the JIT compilers used. */
  double compilerCorePercent() {
    return 100.0 * usage.compilerNanos() / nanos;
  }

  Measurement plus(Measurement other) {
    return new Measurement(messages + other.messages, nanos + other.nanos, usage.plus(other.usage));
  }
}

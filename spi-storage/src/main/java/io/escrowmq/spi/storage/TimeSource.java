package io.escrowmq.spi.storage;

/** A source of time. Thread-safe. */
public interface TimeSource {

  /** Wall clock, milliseconds since the epoch. May step. */
  long nowMs();

  /** Monotonic clock, in nanoseconds from an arbitrary origin. Only differences are meaningful. */
  long nanos();

  /** The monotonic clock in milliseconds. */
  default long steadyMs() {
    return nanos() / 1_000_000;
  }

  /** Returns the system clocks. */
  static TimeSource system() {
    return SystemTimeSource.INSTANCE;
  }
}

package io.escrowmq.spi.storage;

/** A source of time. Thread-safe. */
public interface TimeSource {

  /**
   * Returns the wall clock time, in milliseconds since the epoch. The value may jump forward or
   * backward.
   */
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

package io.escrowmq.spi.storage;

import java.time.Duration;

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

  /**
   * Blocks the calling thread between two attempts or polls. The default waits in real time; the
   * clock of a single-threaded test may advance instead.
   *
   * @return false if the thread is interrupted, which ends the wait; the interrupt status stays set
   */
  default boolean sleep(Duration duration) {
    try {
      Thread.sleep(duration);
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Returns the system clocks. */
  static TimeSource system() {
    return SystemTimeSource.INSTANCE;
  }
}

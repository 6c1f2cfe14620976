package io.escrowmq.light.internal;

import java.util.concurrent.ThreadLocalRandom;
import java.util.random.RandomGenerator;

/**
 * The client's source of time and of random choices; tests replace it. Timeouts and leases expire
 * by this clock. Timers and blocked threads wait in real time. Thread-safe.
 */
public interface ClientClock {

  /** The clocks of the JVM. */
  ClientClock SYSTEM = new SystemClock();

  /** Monotonic time, as {@link System#nanoTime}: only differences have a meaning. */
  long nanos();

  /** Milliseconds since the epoch. */
  long nowMs();

  /** Blocks the calling thread between two polls. */
  default void sleep(long ms) throws InterruptedException {
    Thread.sleep(ms);
  }

  /** Sleeps, and returns false if the thread is interrupted. The interrupt status stays set. */
  default boolean trySleep(long ms) {
    try {
      sleep(Math.max(0, ms));
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Returns a generator for balancing and jitter. Use it on the calling thread; do not keep it. */
  RandomGenerator random();

  /** The implementation behind {@link #SYSTEM}. */
  final class SystemClock implements ClientClock {
    private SystemClock() {}

    @Override
    public long nanos() {
      return System.nanoTime();
    }

    @Override
    public long nowMs() {
      return System.currentTimeMillis();
    }

    @Override
    public RandomGenerator random() {
      return ThreadLocalRandom.current();
    }
  }
}

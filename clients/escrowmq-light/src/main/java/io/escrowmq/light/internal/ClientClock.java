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

  /** Returns a generator for load balancing. Use it on the calling thread, and do not keep it. */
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

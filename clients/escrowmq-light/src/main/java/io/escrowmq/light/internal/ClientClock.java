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

  /** A generator for load balancing, to be used at once by the calling thread. */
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

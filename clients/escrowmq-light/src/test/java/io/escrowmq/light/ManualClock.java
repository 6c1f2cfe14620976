package io.escrowmq.light;

import io.escrowmq.light.internal.ClientClock;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;

/** A clock that moves only when a test advances it, so that no request times out by accident. */
final class ManualClock implements ClientClock {
  private static final long START_MS = 1_700_000_000_000L;

  private final AtomicLong nanos = new AtomicLong();
  private final Random random = new Random(1);

  /** Advances the clock. The client notices expired timeouts at its next periodic check. */
  void advance(Duration time) {
    nanos.addAndGet(time.toNanos());
  }

  @Override
  public long nanos() {
    return nanos.get();
  }

  @Override
  public long nowMs() {
    return START_MS + TimeUnit.NANOSECONDS.toMillis(nanos());
  }

  @Override
  public RandomGenerator random() {
    return random;
  }
}

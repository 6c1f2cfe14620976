package io.escrowmq.spi.storage.testkit;

import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** A clock that the test advances manually. Thread-safe. */
public final class ManualTimeSource implements TimeSource {

  /** The start time of every manual clock: 2023-11-14T22:13:20Z, a round number of milliseconds. */
  public static final long START_MS = 1_700_000_000_000L;

  private final AtomicLong wallMs = new AtomicLong(START_MS);
  private final AtomicLong monotonicNanos = new AtomicLong(1);

  @Override
  public long nowMs() {
    return wallMs.get();
  }

  @Override
  public long nanos() {
    return monotonicNanos.get();
  }

  /** Advances the wall clock and the monotonic clock. */
  public void advance(Duration duration) {
    monotonicNanos.addAndGet(duration.toNanos());
    wallMs.addAndGet(duration.toMillis());
  }

  /** Advances both clocks by the given number of milliseconds. */
  public void advanceMs(long ms) {
    advance(Duration.ofMillis(ms));
  }

  /** Sets the wall clock, which may move backwards. The monotonic clock is not affected. */
  public void stepWallTo(long nowMs) {
    wallMs.set(nowMs);
  }
}

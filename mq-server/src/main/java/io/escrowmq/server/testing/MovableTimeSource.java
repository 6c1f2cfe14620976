package io.escrowmq.server.testing;

import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** The machine's clocks, plus the time by which a test has advanced them. Thread-safe. */
final class MovableTimeSource implements TimeSource {

  private final TimeSource machine = TimeSource.system();
  private final AtomicLong passedNanos = new AtomicLong();

  @Override
  public long nowMs() {
    return machine.nowMs() + Duration.ofNanos(passedNanos.get()).toMillis();
  }

  @Override
  public long nanos() {
    return machine.nanos() + passedNanos.get();
  }

  void advance(Duration duration) {
    passedNanos.addAndGet(duration.toNanos());
  }
}

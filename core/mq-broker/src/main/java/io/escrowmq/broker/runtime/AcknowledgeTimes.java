package io.escrowmq.broker.runtime;

import io.escrowmq.spi.storage.TimeSource;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/**
 * How long messages took from their arrival until they were stored as safely as their senders are
 * told.
 */
public final class AcknowledgeTimes extends Histogram {
  private final TimeSource time;

  AcknowledgeTimes(TimeSource time) {
    super("acknowledge-us", upperBoundsUs());
    this.time = time;
  }

  /** From 50 µs to 10 s, six to a decade: a percentile is right to a fifth or so. */
  private static long[] upperBoundsUs() {
    long[] steps = {10, 15, 20, 30, 50, 70};
    return LongStream.iterate(1, decade -> decade <= 1_000_000, decade -> decade * 10)
        .flatMap(decade -> Arrays.stream(steps).map(step -> step * decade))
        .filter(bound -> bound >= 50 && bound <= 10_000_000)
        .toArray();
  }

  /** A message has arrived; the result is for {@link #acknowledged}. */
  public long arrived() {
    return time.nanos();
  }

  /** It is stored. */
  public void acknowledged(long arrived) {
    add(TimeUnit.NANOSECONDS.toMicros(time.nanos() - arrived));
  }
}

package io.escrowmq.broker.runtime;

import io.escrowmq.spi.protocol.BrokerStatistics;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.stalls.StallLog;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/**
 * A histogram of the time from a message's arrival until it is stored durably enough to be
 * acknowledged to its sender.
 */
public final class AckLatencyHistogram extends DurationHistogram {
  private final TimeSource time;
  private final SlowSendCounter slowSends;

  AckLatencyHistogram(TimeSource time, Optional<StallLog> engineStalls) {
    super(BrokerStatistics.ACKNOWLEDGE_US, upperBoundsUs());
    this.time = time;
    this.slowSends = new SlowSendCounter(time, engineStalls);
  }

  /**
   * Returns bucket bounds from 50 µs to 10 s, six per decade, which makes percentiles accurate to
   * about 20%.
   */
  private static long[] upperBoundsUs() {
    long[] steps = {10, 15, 20, 30, 50, 70};
    return LongStream.iterate(1, decade -> decade <= 1_000_000, decade -> decade * 10)
        .flatMap(decade -> Arrays.stream(steps).map(step -> step * decade))
        .filter(bound -> bound >= 50 && bound <= 10_000_000)
        .toArray();
  }

  /** Returns the arrival time of a message, to be passed to {@link #acknowledged}. */
  public long arrived() {
    long now = time.nanos();
    slowSends.arrived(now);
    return now;
  }

  /** Records that the message has been stored. */
  public void acknowledged(long arrived) {
    acknowledged(arrived, 1);
  }

  /** Records that several messages with one arrival time have been stored. */
  public void acknowledged(long arrived, int messages) {
    long now = time.nanos();
    add(TimeUnit.NANOSECONDS.toMicros(now - arrived), messages);
    slowSends.acknowledged(arrived, now, messages);
  }

  @Override
  public void addTo(Map<String, Long> statistics) {
    super.addTo(statistics);
    slowSends.addTo(statistics);
  }
}

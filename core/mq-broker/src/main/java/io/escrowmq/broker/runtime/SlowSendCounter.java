package io.escrowmq.broker.runtime;

import io.escrowmq.spi.protocol.BrokerStatistics;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.stalls.StallCause;
import io.escrowmq.spi.storage.stalls.StallLog;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Counts the sends that took more than 20 ms, by their {@link StallCause}. Thread-safe. */
final class SlowSendCounter {

  private static final long SLOW_NANOS = 20_000_000;

  /** How often the collectors' total pause time is read while messages arrive. */
  private static final long GC_SAMPLE_NANOS = 5_000_000;

  /**
   * Slow sends that complete within this time get one cause, so that an overloaded server does not
   * search the stalls for each message.
   */
  private static final long SAME_CAUSE_NANOS = 1_000_000;

  private final StallLog stalls;
  private final LongSupplier gcPauseMs;
  private final Map<StallCause, Long> counts = new EnumMap<>(StallCause.class);
  private volatile long gcSampleNanos;
  private long sampledGcPauseMs;
  private StallCause lastCause = StallCause.OTHER;
  private long lastCauseNanos;

  /** Creates a counter for this JVM, and for the stalls of an engine that records them. */
  SlowSendCounter(TimeSource time, Optional<StallLog> engineStalls) {
    this(time, engineStalls.orElseGet(() -> new StallLog(time::nanos)), gcPauseMsOfJvm());
  }

  SlowSendCounter(TimeSource time, StallLog stalls, LongSupplier gcPauseMs) {
    this.stalls = stalls;
    this.gcPauseMs = gcPauseMs;
    this.sampledGcPauseMs = gcPauseMs.getAsLong();
    this.gcSampleNanos = time.nanos();
    this.lastCauseNanos = time.nanos();
  }

  private static LongSupplier gcPauseMsOfJvm() {
    // The beans "ZGC Major Cycles" and the like measure concurrent work instead of pauses.
    List<GarbageCollectorMXBean> collectors =
        ManagementFactory.getGarbageCollectorMXBeans().stream()
            .filter(collector -> !collector.getName().endsWith("Cycles"))
            .toList();
    return () -> collectors.stream().mapToLong(GarbageCollectorMXBean::getCollectionTime).sum();
  }

  /** Records the pauses before a message's arrival, so that they do not count for the message. */
  void arrived(long nowNanos) {
    if (nowNanos - gcSampleNanos >= GC_SAMPLE_NANOS) {
      sampleGc(nowNanos);
    }
  }

  void acknowledged(long arrivedNanos, long nowNanos, int sends) {
    if (nowNanos - arrivedNanos > SLOW_NANOS) {
      count(nowNanos - arrivedNanos, nowNanos, sends);
    }
  }

  synchronized void addTo(Map<String, Long> statistics) {
    for (StallCause cause : StallCause.values()) {
      statistics.put(BrokerStatistics.slowSendsTotal(cause), counts.getOrDefault(cause, 0L));
    }
  }

  private synchronized void count(long delayNanos, long nowNanos, long sends) {
    if (nowNanos - lastCauseNanos >= SAME_CAUSE_NANOS) {
      sampleGc(nowNanos);
      lastCause = stalls.causeOfDelay(delayNanos);
      lastCauseNanos = nowNanos;
    }
    counts.merge(lastCause, sends, Long::sum);
  }

  /** Records the pauses since the last sample as one stall that ends at this moment. */
  private synchronized void sampleGc(long nowNanos) {
    long totalMs = gcPauseMs.getAsLong();
    if (totalMs > sampledGcPauseMs) {
      long pauseNanos = TimeUnit.MILLISECONDS.toNanos(totalMs - sampledGcPauseMs);
      stalls.end(StallCause.GC, stalls.start() - pauseNanos);
    }
    sampledGcPauseMs = totalMs;
    gcSampleNanos = nowNanos;
  }
}

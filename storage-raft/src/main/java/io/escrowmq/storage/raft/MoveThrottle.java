package io.escrowmq.storage.raft;

import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Limits the copy of a move to a fixed rate plus the rate at which the shard is written. The
 * backlog therefore shrinks at the fixed rate under any load, and the copy stays ahead of
 * retention. The copy waits while the disk has no room for it. Not thread-safe.
 */
final class MoveThrottle {

  private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(1);

  /** The longest pause, after which the caller checks for cancellation. */
  private static final Duration MAX_PAUSE = Duration.ofMillis(100);

  /** Small parts keep the link's queue short, in which the entries of other shards wait too. */
  private static final int PARTS_PER_SECOND = 64;

  /** One part is requested at a time, so a part must outlast the round trip of its request. */
  private static final int ROUND_TRIPS_PER_PART = 2;

  private static final int MIN_PART_BYTES = 1024;
  private static final double NANOS_PER_SECOND = 1e9;

  private final long bytesPerSecond;
  private final LongSupplier shardEnd;
  private final BooleanSupplier hasRoom;
  private final TimeSource clock;
  private long sampledEnd = -1;
  private long sampledNanos;
  private double writtenPerSecond;

  /** The shortest sample from the present source, which excludes queues; 0 without a sample. */
  private long roundTripNanos;

  /** The bytes that were received ahead of the limit, as of {@link #paidNanos}. */
  private double debtBytes;

  private long paidNanos;

  /**
   * {@code shardEnd} asks the source for the end of the shard's log, and returns a negative number
   * if that is unknown.
   */
  MoveThrottle(
      long bytesPerSecond, LongSupplier shardEnd, BooleanSupplier hasRoom, TimeSource clock) {
    this.hasRoom = hasRoom;
    this.bytesPerSecond = bytesPerSecond;
    this.shardEnd = shardEnd;
    this.clock = clock;
    this.paidNanos = clock.nanos();
    this.sampledNanos = paidNanos - SAMPLE_INTERVAL.toNanos();
  }

  int maxPartBytes() {
    double seconds =
        Math.max(1.0 / PARTS_PER_SECOND, ROUND_TRIPS_PER_PART * roundTripNanos / NANOS_PER_SECOND);
    return Math.clamp((long) (rate() * seconds), MIN_PART_BYTES, Integer.MAX_VALUE);
  }

  void onReceived(int sizeBytes) {
    debtBytes += sizeBytes;
  }

  /** Returns how long to wait before calling again, or zero if the next part may be requested. */
  Duration pause() {
    if (!hasRoom.getAsBoolean()) {
      return MAX_PAUSE;
    }
    sampleIfDue();
    long now = clock.nanos();
    debtBytes = Math.max(0, debtBytes - rate() * (now - paidNanos) / NANOS_PER_SECOND);
    paidNanos = now;
    long nanos = (long) (debtBytes / rate() * NANOS_PER_SECOND);
    return Duration.ofNanos(Math.min(nanos, MAX_PAUSE.toNanos()));
  }

  private double rate() {
    return bytesPerSecond + writtenPerSecond;
  }

  private void sampleIfDue() {
    long elapsedNanos = clock.nanos() - sampledNanos;
    if (elapsedNanos >= SAMPLE_INTERVAL.toNanos()) {
      long end = shardEnd.getAsLong();
      if (end >= 0) {
        long tookNanos = Math.max(1, clock.nanos() - sampledNanos - elapsedNanos);
        roundTripNanos = roundTripNanos == 0 ? tookNanos : Math.min(roundTripNanos, tookNanos);
      }
      long written = sampledEnd < 0 ? 0 : Math.max(0, end - sampledEnd);
      writtenPerSecond = written * NANOS_PER_SECOND / elapsedNanos;
      sampledEnd = end;
      sampledNanos += elapsedNanos;
    }
  }

  /** Forgets the samples, because the log of another member is about to be sampled. */
  void onNewSource() {
    sampledEnd = -1;
    roundTripNanos = 0;
  }
}

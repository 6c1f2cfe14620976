package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.streams.runtime.resources.ResourcePool;
import java.time.Duration;
import java.time.InstantSource;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The settings of an instance.
 *
 * @param member the name by which brokers know the instance
 * @param memoryBytes the memory for state, for all task runners together
 * @param partitions the number of partitions, if this is the application's first start
 * @param pool the resources that replace {@code memoryBytes}, if they are shared with other
 *     instances
 * @param deletesRemovedState whether brokers delete the stores that the topology does not have
 */
public record InstanceSettings(
    String member,
    PoisonPolicy poisonPolicy,
    long memoryBytes,
    Time time,
    Duration lease,
    int partitions,
    InstantSource clock,
    @Nullable ResourcePool pool,
    boolean deletesRemovedState) {

  /**
   * How far a broker's clock may be ahead of this instance's clock and still advance watermarks. A
   * clock that is wrongly far ahead would close windows early, and a closed window cannot be
   * reopened.
   */
  private static final long MAX_CLOCK_SKEW_MS = 60_000;

  /** Returns the latest time that a broker's clock may show without counting as wrong. */
  long latestMs() {
    return clock.millis() + MAX_CLOCK_SKEW_MS;
  }

  /**
   * Returns the given broker time, or this instance's time if the broker's clock is more than a
   * minute ahead.
   */
  long trustedMs(long brokerMs) {
    long ownMs = clock.millis();
    return brokerMs <= ownMs + MAX_CLOCK_SKEW_MS ? brokerMs : ownMs;
  }

  /**
   * The settings that concern time.
   *
   * @param idleAfter how long a queue must be idle before it stops holding back watermarks
   * @param followsClock whether watermarks follow the broker's clock while all queues are idle
   * @param perTopic whether a topic's watermark is the newest event time in any of its queues,
   *     instead of the watermark of its slowest queue
   * @param startMs the store time from which new streams are read, or {@link Open.Definition#NOW};
   *     empty for their oldest message
   */
  public record Time(
      Duration idleAfter, boolean followsClock, boolean perTopic, OptionalLong startMs) {}

  Duration idleAfter() {
    return time.idleAfter();
  }

  /** The handling of an event that fails on every attempt. */
  public enum PoisonPolicy {
    PARK,
    DEAD_LETTER,
    SKIP
  }
}

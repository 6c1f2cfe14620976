package io.escrowmq.streams.runtime;

import java.time.Duration;
import java.time.InstantSource;

/**
 * The settings of an instance.
 *
 * @param member the name by which brokers know the instance
 * @param memoryBytes the memory for state, for all task runners together
 * @param idleAfter how long a queue must be idle before it stops holding back watermarks
 * @param partitions the number of partitions, if this is the application's first start
 */
public record InstanceSettings(
    String member,
    PoisonPolicy poisonPolicy,
    long memoryBytes,
    Duration idleAfter,
    Duration lease,
    int partitions,
    InstantSource clock) {

  /**
   * A broker's clock is trusted only this far ahead of this instance's clock, because a closed
   * window cannot be reopened.
   */
  private static final long MAX_CLOCK_SKEW_MS = 60_000;

  /** Returns the latest broker time that is trusted. */
  long latestMs() {
    return clock.millis() + MAX_CLOCK_SKEW_MS;
  }

  /** The handling of an event that fails on every attempt. */
  public enum PoisonPolicy {
    PARK,
    LETTER,
    SKIP
  }
}

package io.escrowmq.streams.runtime;

import java.time.Duration;
import java.time.InstantSource;

/**
 * How an instance works.
 *
 * @param member its name for brokers
 * @param memoryBytes for state, in all lanes together
 * @param idleAfter how long a queue is silent before it holds no watermark back
 * @param partitions if this is the application's first start
 */
public record Settings(
    String member,
    Poison poison,
    long memoryBytes,
    Duration idleAfter,
    Duration lease,
    int partitions,
    InstantSource clock) {

  /** A broker's clock counts as far as this instance's agrees: closed windows stay closed. */
  private static final long MOST_AHEAD_MS = 60_000;

  /** The latest time that a broker is believed. */
  long latestMs() {
    return clock.millis() + MOST_AHEAD_MS;
  }

  /** What becomes of an event that fails each time. */
  public enum Poison {
    PARK,
    LETTER,
    SKIP
  }
}

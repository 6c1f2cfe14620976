package io.escrowmq.spi.protocol.readers;

import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import java.util.List;

/**
 * The request of a subscription that shares a rate, or the probes of a failing dependency, with the
 * other instances of its listener. The constructors reject values outside their ranges.
 *
 * @param topics the subscription's topics, which distinguish the listeners of one group
 */
public record PermitRequest(String consumerGroup, List<String> topics, Subject subject) {

  public PermitRequest {
    topics = List.copyOf(topics);
    require(!topics.isEmpty(), "it names no topic");
  }

  /** What the subscription asks for or reports. */
  public sealed interface Subject {}

  /**
   * Reserves the times of the next calls.
   *
   * @param count 1 to 4,096
   * @param intervalNanos the minimum time between two calls of any instances, at most a day
   */
  public record Calls(int count, long intervalNanos) implements Subject {
    private static final int MAX_COUNT = 4_096;
    private static final long MAX_INTERVAL_NANOS = 86_400_000_000_000L;

    public Calls {
      require(count >= 1 && count <= MAX_COUNT, "it must ask for 1 to " + MAX_COUNT + " calls");
      require(
          intervalNanos >= 1 && intervalNanos <= MAX_INTERVAL_NANOS,
          "the interval must be from 1 ns to a day");
    }
  }

  /**
   * Reports that the subscription waits for a dependency. A paused subscription repeats the report
   * several times a second.
   *
   * @param reader the subscription's random id, of at most 64 characters
   * @param pausedMs the duration of the pause so far
   * @param probeIntervalMs asks for a probe this long after the last probe of any instance; 0 if
   *     the subscription wants none
   */
  public record Paused(String reader, long pausedMs, ConsumerFailure failure, int probeIntervalMs)
      implements Subject {
    private static final int MAX_READER_LENGTH = 64;

    public Paused {
      require(reader.length() <= MAX_READER_LENGTH, "the reader's id is too long");
      require(pausedMs >= 0 && probeIntervalMs >= 0, "a duration is negative");
    }
  }

  /** Reports that a probe has succeeded. */
  public record Recovered() implements Subject {}

  /** The broker's response. */
  public sealed interface Result {}

  /**
   * The first call may start after the delay, and each further call one interval later.
   *
   * @param calls the reserved calls; 0 if the subscription must ask again after the delay
   */
  public record Schedule(int calls, long delayNanos, long intervalNanos) implements Result {}

  /** The next step of a paused subscription. */
  public enum Step implements Result {
    WAIT,
    PROBE,
    RESUME
  }

  private static void require(boolean condition, String problem) {
    if (!condition) {
      throw new IllegalArgumentException(problem);
    }
  }
}

package io.escrowmq.server.streams;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The work on one queue of an input, or on one partition of the keys, as it was last committed.
 *
 * @param name {@code payments@3} reads a queue, and each broker may have a task of this name;
 *     {@code @3} has a partition
 * @param broker that has its state and takes its results
 * @param lag events that wait for it; for a partition they may wait on any broker
 * @param lagMs for how long the oldest of them has waited; absent if none does
 * @param progress absent if its broker was not asked, or does not answer
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record StreamTask(
    String name, String broker, long lag, @Nullable Long lagMs, @Nullable Progress progress) {

  /**
   * What only the broker of a task knows.
   *
   * @param owner the instance that has it; absent if none does
   * @param watermark the event time of its last commit; absent if it has none
   * @param watermarkAgeMs how far that is behind the clock
   * @param events taken since the application's first start, the late and failed ones too
   * @param parked absent unless it waits for an operator
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Progress(
      @Nullable String owner,
      @Nullable Instant watermark,
      @Nullable Long watermarkAgeMs,
      long events,
      long late,
      long failed,
      long stateRows,
      long stateBytes,
      @Nullable Parked parked) {}

  /**
   * Why a task does not go on.
   *
   * @param step where it failed
   * @param origin the message that caused the event, the timer, or the gap in a queue
   * @param cause what was thrown, and where
   */
  public record Parked(String step, String origin, String cause, Instant at) {}

  /** With what another broker says about the same task. */
  StreamTask plus(StreamTask other) {
    Long oldest =
        lagMs == null || (other.lagMs != null && other.lagMs > lagMs) ? other.lagMs : lagMs;
    return new StreamTask(
        name, broker, lag + other.lag, oldest, progress == null ? other.progress : progress);
  }
}

package io.escrowmq.server.streams;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A task, which processes one queue of an input or one partition of the keys, as of its last
 * commit.
 *
 * @param name {@code payments@3} reads a queue, and each broker may have a task of this name;
 *     {@code @3} processes a partition
 * @param broker the broker that stores the task's state and results
 * @param lag the number of events pending for the task; for a partition, they may be on any broker
 * @param lagMs how long the oldest pending event has waited; absent if there is none
 * @param progress absent if the task's broker was not queried or did not respond
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record StreamTask(
    String name, String broker, long lag, @Nullable Long lagMs, @Nullable Progress progress) {

  /**
   * A task's progress, which only the broker that stores the task knows.
   *
   * @param owner the instance that owns the task; absent if there is none
   * @param watermark the event time of the task's last commit; absent if there is none
   * @param watermarkAgeMs how far the watermark is behind the clock
   * @param events the number of events processed since the application's first start, including
   *     late and failed ones
   * @param parked absent unless the task waits for an operator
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
   * The failure at which a task has stopped. The task stays parked until an operator resumes it.
   *
   * @param step the step that failed
   * @param origin the message that caused the event, the timer, or the gap in a queue
   * @param cause the exception and where it was thrown
   */
  public record Parked(String step, String origin, String cause, Instant at) {}

  /** Merges this task with another broker's report on the same task. */
  StreamTask merge(StreamTask other) {
    Long oldest =
        lagMs == null || (other.lagMs != null && other.lagMs > lagMs) ? other.lagMs : lagMs;
    return new StreamTask(
        name, broker, lag + other.lag, oldest, progress == null ? other.progress : progress);
  }
}

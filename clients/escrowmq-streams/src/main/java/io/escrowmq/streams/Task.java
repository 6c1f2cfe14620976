package io.escrowmq.streams;

import io.escrowmq.stream.coordinator.TaskRow;
import io.escrowmq.streams.runtime.StreamsInstance;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * The last committed status of a task, which processes one queue or one partition of the keys.
 *
 * @param name {@code payments@3} for a queue, or {@code @3} for a partition
 * @param broker the broker that stores the task's state and results
 * @param lag the number of events that wait for the task
 * @param watermark the lowest stored watermark, or empty if there is none
 * @param events the number of events processed since the application's first start, including the
 *     {@code late} and {@code failed} events
 * @param commitTime the duration of the last commit on the task's broker
 * @param parkReason where and why the task is parked, or empty if the task is running
 */
public record Task(
    String name,
    String broker,
    long lag,
    Optional<Instant> watermark,
    long events,
    long late,
    long failed,
    Duration commitTime,
    Optional<String> parkReason) {

  static Task of(StreamsInstance.TaskStatus status) {
    TaskRow row = status.row();
    return new Task(
        row.name().toString(),
        status.broker(),
        status.lag(),
        row.progress().lowestWatermarkMs().map(Instant::ofEpochMilli),
        row.counts().events(),
        row.counts().late(),
        row.counts().failed(),
        status.commitTime(),
        row.stop().map(it -> "step %s, %s: %s".formatted(it.step(), it.origin(), it.cause())));
  }
}

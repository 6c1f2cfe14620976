package io.escrowmq.streams;

import io.escrowmq.stream.coordinator.TaskRow;
import io.escrowmq.streams.runtime.Instance;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * The work on one queue or on one partition of the keys, as it was last committed.
 *
 * @param name {@code payments@3} for a queue, {@code @3} for a partition
 * @param broker that has its state, and takes its results
 * @param lag events that wait for it
 * @param watermark the lowest that it has stored; empty if it has none
 * @param events taken since the application's first start; {@code late} and {@code failed} are
 *     among them
 * @param commitTime how long the last commit on its broker took
 * @param stop where and why it is parked; empty if it runs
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
    Optional<String> stop) {

  static Task of(Instance.TaskStatus status) {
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

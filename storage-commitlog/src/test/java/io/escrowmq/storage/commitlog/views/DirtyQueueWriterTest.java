package io.escrowmq.storage.commitlog.views;

import static io.escrowmq.storage.commitlog.views.DirtyQueueWriter.QUEUES_PER_STEP;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.storage.commitlog.log.IndexKeys;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DirtyQueueWriterTest {

  private static final int QUEUES = 4 * QUEUES_PER_STEP;

  @TempDir Path directory;

  private long position = 8;

  @Test
  void theCheckpointFindsFewQueuesLeftAndStoresLaterChangesToo() {
    try (LogViews views = open()) {
      append(views, QUEUES);
      assertThat(views.isReadyForCheckpoint()).isFalse();
      assertThat(views.queuesView().dirtyCount()).isEqualTo(QUEUES - QUEUES_PER_STEP);
      assertThat(views.needsCheckpoint()).isTrue();
      append(views, 1);
      while (!views.isReadyForCheckpoint()) {
        assertThat(views.needsCheckpoint()).isTrue();
      }
      assertThat(views.queuesView().dirtyCount()).isLessThanOrEqualTo(QUEUES_PER_STEP);
      views.checkpoint(new LogViews.Checkpoint(1, position, 1, LogViews.AppliedEntry.NONE), true);
      assertThat(views.needsCheckpoint()).isFalse();

      append(views, QUEUES);
      assertThat(views.isReadyForCheckpoint()).as("steps without a checkpoint").isFalse();
    }
    try (LogViews views = open()) {
      for (int i = 0; i < QUEUES; i++) {
        QueueState queue = views.queuesView().find(queue(i)).orElseThrow();
        assertThat(queue.bounds().max()).isEqualTo(i == 0 ? 2 : 1);
        assertThat(views.queuesView().entry(queue, 0).orElseThrow().position())
            .isEqualTo(8 + 8L * i);
      }
    }
  }

  @Test
  void queuesThatChangeConstantlyDoNotPostponeTheCheckpointForever() {
    try (LogViews views = open()) {
      int steps = 0;
      do {
        append(views, QUEUES_PER_STEP + 1);
        assertThat(steps++).isLessThan(5);
      } while (!views.isReadyForCheckpoint());
    }
  }

  private LogViews open() {
    return LogViews.open(directory, _ -> 0);
  }

  private void append(LogViews views, int queues) {
    for (int i = 0; i < queues; i++) {
      QueueState queue = views.queuesView().findOrCreate(queue(i), position);
      BodyRef body = new BodyRef(position, 0, 1);
      views.stage(
          new ViewEffect.Visible(queue, queue.takeOffsets(1), position, body, 1, IndexKeys.NONE));
      position += 8;
    }
    views.publish();
  }

  private static QueueId queue(int number) {
    return new QueueId("topic-" + number, 0);
  }
}

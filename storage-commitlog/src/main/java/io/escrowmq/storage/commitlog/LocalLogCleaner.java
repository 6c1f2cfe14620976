package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.commitlog.log.LogSegment;
import io.escrowmq.storage.commitlog.log.LogSegments;
import io.escrowmq.storage.commitlog.views.ViewExpiry;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Gatherers;

/**
 * Deletes expired data on a single node. Raises the minimum offsets of the queues first, and
 * deletes the segment files only after a checkpoint contains the new offsets.
 */
record LocalLogCleaner(
    LogSegments segments,
    ViewExpiry expiry,
    EngineThread thread,
    BackgroundCheckpoint checkpoint,
    TimeSource time)
    implements LogCleaner {

  private static final int DECISIONS_PER_STEP = 1000;
  private static final int QUEUES_PER_STEP = 250;

  @Override
  public boolean decidesExpiry() {
    return true;
  }

  @Override
  public void deleteDecisionsBefore(long beforeMs) {
    Optional<Bytes> next = Optional.of(Bytes.EMPTY);
    while (next.isPresent()) {
      Bytes from = next.get();
      next = thread.call(() -> expiry.deleteDecisions(beforeMs, DECISIONS_PER_STEP, from));
    }
  }

  @Override
  public int deleteLogBefore(long boundary, long firstTimeMs) throws IOException {
    expiry.minOffsetsAt(boundary).entrySet().stream()
        .gather(Gatherers.windowFixed(QUEUES_PER_STEP))
        .forEach(minimums -> runOnEngineThread(() -> expiry.raiseMinimums(minimums)));
    runOnEngineThread(() -> expiry.dropRowsBefore(boundary, firstTimeMs));
    return checkpoint.write() ? delete(boundary) : 0;
  }

  private void runOnEngineThread(Runnable step) {
    thread.call(() -> {
      step.run();
      return true;
    });
  }

  @Override
  public void followLeader() {
    // A single node has no leader to follow.
  }

  /**
   * Deletes the segments that end at or before the log position {@code boundary}, and returns their
   * number. The last checkpoint must not refer to these segments.
   */
  int delete(long boundary) throws IOException {
    int deleted = 0;
    for (LogSegment segment : List.copyOf(segments.all())) {
      if (segment.end() <= boundary) {
        segments.expire(segment, time.steadyMs());
        deleted++;
      }
    }
    return deleted;
  }
}

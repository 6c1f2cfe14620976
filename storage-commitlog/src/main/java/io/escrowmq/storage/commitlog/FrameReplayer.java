package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.storage.commitlog.log.LogFrame;
import io.escrowmq.storage.commitlog.log.LogOp;
import io.escrowmq.storage.commitlog.views.LogViews;
import java.util.Map;

/**
 * Applies already decided frames to the views, through the same rules as live batches: the frames
 * after the last checkpoint when a store is opened, and the frames of a leader. Sequencer thread
 * only.
 */
final class FrameReplayer {

  private final LogViews logViews;
  private final MutationRules rules;
  private long storeTimeMs;
  private long frames;
  private long number;
  private boolean inconsistent;

  FrameReplayer(LogViews logViews, MutationRules rules, long storeTimeMs) {
    this.logViews = logViews;
    this.rules = rules;
    this.storeTimeMs = storeTimeMs;
  }

  /** Returns the latest store time so far, in milliseconds since the epoch. */
  long storeTimeMs() {
    return storeTimeMs;
  }

  long frames() {
    return frames;
  }

  /** Returns whether an intact frame was inconsistent with the state in the views. */
  boolean isInconsistent() {
    return inconsistent;
  }

  /**
   * Replays a frame with its recorded outcomes. Readers see the frame after {@link #publish()}.
   *
   * @throws StorageException.Corrupt if the frame is inconsistent with the preceding state
   */
  void frame(LogFrame logFrame) {
    if (logFrame.pad()) {
      return;
    }
    storeTimeMs = Math.max(storeTimeMs, logFrame.storeTimeMs());
    number = rules.begin(logFrame.storeTimeMs(), logFrame.position());
    for (int i = 0; i < logFrame.logOps().size(); i++) {
      LogFrame.Decision recorded = logFrame.decisions().get(i);
      if (recorded.outcomeCode() == OutcomeCodes.APPLIED) {
        record(logFrame, logFrame.logOps().get(i), recorded);
      }
    }
    frames++;
  }

  /**
   * Makes the replayed frames visible to readers, and returns the queues that have new messages.
   */
  Map<QueueId, Long> publish() {
    Map<QueueId, Long> grown = logViews.publish();
    rules.applied(number);
    return grown;
  }

  private void record(LogFrame logFrame, LogOp logOp, LogFrame.Decision recorded) {
    MutationRules.RecordResult recordResult = rules.replay(logOp);
    long offset = Math.max(recordResult.outcome().queueOffset(), 0);
    if (recordResult.viewEffect().isEmpty() || offset != recorded.queueOffset()) {
      inconsistent = true;
      throw new StorageException.Corrupt(
          "the frame at log position %s is inconsistent with the preceding state: %s"
              .formatted(logFrame.position(), logOp));
    }
    logViews.stage(recordResult.viewEffect().get());
  }
}

package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.storage.commitlog.log.LogFrame;
import io.escrowmq.storage.commitlog.log.LogOp;
import io.escrowmq.storage.commitlog.views.LogViews;
import java.util.Map;

/**
 * Updates the views from frames that are already in the log, through the same {@link MutationRules}
 * as live batches. Recovery replays the frames after the last checkpoint, and followers replay the
 * leader's frames. Confined to the engine thread once recovery has ended.
 */
final class FrameReplayer {

  private final LogViews views;
  private final MutationRules rules;
  private long storeTimeMs;
  private long frames;
  private long number;
  private boolean inconsistent;

  FrameReplayer(LogViews views, MutationRules rules, long storeTimeMs) {
    this.views = views;
    this.rules = rules;
    this.storeTimeMs = storeTimeMs;
  }

  /**
   * Returns the highest store time of the replayed frames, or the initial time if that is higher,
   * in milliseconds since the epoch.
   */
  long storeTimeMs() {
    return storeTimeMs;
  }

  long frames() {
    return frames;
  }

  /**
   * Returns whether a replayed record had no effect, or got another queue offset than its frame
   * records, which means that the views do not match the log.
   */
  boolean isInconsistent() {
    return inconsistent;
  }

  /**
   * Replays a frame with its recorded outcomes. Readers see the frame after {@link #publish()}.
   *
   * @throws StorageException.Corrupt if the frame is inconsistent with the preceding state
   */
  void frame(LogFrame frame) {
    if (frame.pad()) {
      return;
    }
    storeTimeMs = Math.max(storeTimeMs, frame.storeTimeMs());
    number = rules.begin(frame.storeTimeMs(), frame.position());
    for (int i = 0; i < frame.ops().size(); i++) {
      LogFrame.Decision recorded = frame.decisions().get(i);
      if (recorded.outcomeCode() == OutcomeCodes.APPLIED) {
        record(frame, frame.ops().get(i), recorded);
      }
    }
    frames++;
  }

  /**
   * Makes the replayed frames visible to readers, and returns the queues that have new messages.
   */
  Map<QueueId, Long> publish() {
    Map<QueueId, Long> grown = views.publish();
    rules.applied(number);
    return grown;
  }

  private void record(LogFrame frame, LogOp op, LogFrame.Decision recorded) {
    MutationRules.RecordResult recordResult = rules.replay(op);
    long offset = Math.max(recordResult.outcome().queueOffset(), 0);
    if (recordResult.effect().isEmpty() || offset != recorded.queueOffset()) {
      inconsistent = true;
      throw new StorageException.Corrupt(
          "the frame at log position %s is inconsistent with the preceding state: %s"
              .formatted(frame.position(), op));
    }
    views.stage(recordResult.effect().get());
  }
}

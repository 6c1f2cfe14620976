package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.storage.commitlog.log.Frame;
import io.escrowmq.storage.commitlog.log.Op;
import io.escrowmq.storage.commitlog.views.Views;
import java.util.Map;

/**
 * Applies already decided frames to the views, through the same rules as live batches: the frames after the last checkpoint when a store is opened, and the frames of a leader. Sequencer thread only.
 */
final class Replay {

  private final Views views;
  private final MutationRules rules;
  private long storeTimeMs;
  private long frames;
  private long number;
  private boolean contradicted;

  Replay(Views views, MutationRules rules, long storeTimeMs) {
    this.views = views;
    this.rules = rules;
    this.storeTimeMs = storeTimeMs;
  }

  /**
   * Returns the latest store time so far, in milliseconds since the epoch.
   */
  long storeTimeMs() {
    return storeTimeMs;
  }

  long frames() {
    return frames;
  }

  /**
   * Returns whether an intact frame was inconsistent with the state in the views.
   */
  boolean isContradicted() {
    return contradicted;
  }

  /**
   * Replays a frame with its recorded outcomes. Readers see the frame after {@link #publish()}.
   * @throws StorageException.Corrupt if the frame is inconsistent with the preceding state
   */
  void frame(Frame frame) {
    if (frame.pad()) {
      return;
    }
    storeTimeMs = Math.max(storeTimeMs, frame.storeTimeMs());
    number = rules.begin(frame.storeTimeMs(), frame.position());
    for (int i = 0; i < frame.ops().size(); i++) {
      Frame.Decision recorded = frame.decisions().get(i);
      if (recorded.outcomeCode() == Outcomes.APPLIED) {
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

  private void record(Frame frame, Op op, Frame.Decision recorded) {
    MutationRules.Step step = rules.replay(op);
    long offset = Math.max(step.outcome().queueOffset(), 0);
    if (step.effect().isEmpty() || offset != recorded.queueOffset()) {
      contradicted = true;
      throw new StorageException.Corrupt(
          "the frame at log position %s is inconsistent with the preceding state: %s"
              .formatted(frame.position(), op));
    }
    views.stage(step.effect().get());
  }
}

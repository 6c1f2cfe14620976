package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.storage.commitlog.log.LogFrame;
import io.escrowmq.storage.commitlog.log.LogScanner;
import io.escrowmq.storage.commitlog.log.LogSegments;
import io.escrowmq.storage.commitlog.views.LogViews;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the views up to date with the log by replaying every frame after the last checkpoint
 * through the same rules as live traffic. Truncates a torn tail, and refuses to open a store whose
 * acknowledged data is damaged.
 */
final class LogRecovery {

  private static final Logger LOG = LoggerFactory.getLogger(LogRecovery.class);
  private static final long APPLY_BYTES = 4L << 20;

  private final LogSegments segments;
  private final LogViews views;
  private final long durableMark;
  private final long groupSpanBytes;
  private final FrameReplayer frameReplayer;
  private long appliedTo;

  LogRecovery(
      LogSegments segments,
      LogViews views,
      MutationRules rules,
      long durableMark,
      long groupSpanBytes) {
    this.segments = segments;
    this.views = views;
    this.durableMark = durableMark;
    this.groupSpanBytes = groupSpanBytes;
    this.frameReplayer = new FrameReplayer(views, rules, views.lastCheckpoint().storeTimeMs());
  }

  /**
   * The position of the next frame, the store time of the last frame, and the number of replayed
   * frames.
   */
  record RecoveryResult(long end, long storeTimeMs, long frames) {

    /**
     * Returns a copy whose end position excludes the header of a last segment that has no frame
     * yet. Each replica creates empty segments on its own, so counting the header would give
     * replicas with the same frames different log ends.
     */
    RecoveryResult endBefore(LogSegments segments) {
      return new RecoveryResult(segments.endBefore(end), storeTimeMs, frames);
    }
  }

  /** Replays the log; throws {@code Corrupt} if acknowledged data is damaged or missing. */
  RecoveryResult run() throws IOException {
    LogViews.Checkpoint checkpoint = views.lastCheckpoint();
    long from = start(checkpoint);
    appliedTo = from;
    LogScanner scanner = new LogScanner(segments, from);
    scanner.scan(Long.MAX_VALUE, this::replay);
    var _ = frameReplayer.publish();
    long end = scanner.position();
    long durable = Math.max(checkpoint.position(), durableMark);
    if (end < durable) {
      throw scanner.damage();
    }
    // Look for a torn tail even if no frame was replayed: a power cut may have lost the first frame
    // after the checkpoint and kept any later frame of its group.
    if (end != checkpoint.position()
        || durableMark != end
        || scanner.isFollowedByData(groupSpanBytes)) {
      truncateAndSync(scanner, durable);
    }
    if (frameReplayer.frames() > 0) {
      LOG.info("replayed {} frames, {} bytes of log", frameReplayer.frames(), end - from);
    }
    return new RecoveryResult(end, frameReplayer.storeTimeMs(), frameReplayer.frames());
  }

  /** Returns whether the replay failed because the views do not match an undamaged frame. */
  boolean isInconsistent() {
    return frameReplayer.isInconsistent();
  }

  /** Truncates a torn tail, and ensures that the replayed frames are durable. */
  private static void truncateAndSync(LogScanner scanner, long durable) throws IOException {
    LogScanner.Remainder rest = scanner.remainder();
    if (scanner.position() < rest.provenDurable()) {
      throw scanner.damage();
    }
    scanner.rewrite(durable);
    if (rest.damaged()) {
      LOG.warn("truncated an incomplete write after log position {}", scanner.position());
      scanner.truncate();
    }
  }

  private long start(LogViews.Checkpoint checkpoint) {
    if (checkpoint.storeId() == 0) {
      if (segments.first().base() != 0) {
        throw new StorageException.Corrupt(
            "the views are missing and cannot be rebuilt, because the oldest log segments"
                + " have been deleted");
      }
      return segments.first().firstFrame();
    }
    if (checkpoint.storeId() != segments.storeId()) {
      throw new StorageException.Corrupt("the views and the log belong to different stores");
    }
    if (checkpoint.position() > segments.last().end()) {
      throw new StorageException.Corrupt(
          "the log ends at %s, before the last checkpoint at %s"
              .formatted(segments.last().end(), checkpoint.position()));
    }
    return checkpoint.position();
  }

  private void replay(LogFrame frame) {
    frameReplayer.frame(frame);
    if (frame.end() - appliedTo >= APPLY_BYTES) {
      var _ = frameReplayer.publish();
      appliedTo = frame.end();
    }
  }
}

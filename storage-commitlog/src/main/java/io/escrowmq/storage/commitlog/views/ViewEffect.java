package io.escrowmq.storage.commitlog.views;

import io.escrowmq.rocksdb.files.HoldDecision;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.storage.commitlog.log.IndexKeys;
import java.util.Optional;

/** The change that one log record makes to the views (the indexes derived from the log). */
public sealed interface ViewEffect {

  /**
   * A message or a record batch becomes visible; {@code position} is the log position of the append
   * or release record.
   *
   * @param batchEntries the number of entries of a record batch; 0 for a single message
   */
  record Visible(
      QueueState queue,
      long offset,
      long position,
      BodyRef body,
      long storeTimeMs,
      IndexKeys keys,
      int batchEntries)
      implements ViewEffect {

    /** Creates the effect of a single message. */
    public Visible(
        QueueState queue,
        long offset,
        long position,
        BodyRef body,
        long storeTimeMs,
        IndexKeys keys) {
      this(queue, offset, position, body, storeTimeMs, keys, 0);
    }
  }

  /**
   * A new hold. If an expired decision for the same id is still stored, that decision is deleted.
   */
  record Held(HoldId id, HoldRow row, Optional<HoldDecision> replacedDecision)
      implements ViewEffect {}

  /** A hold changes its wake-up time, kind, attributes or body location. */
  record HoldChanged(HoldId id, HoldRow before, HoldRow after) implements ViewEffect {}

  record Released(HoldId id, HoldRow row, HoldDecision decision, Visible visible)
      implements ViewEffect {}

  record Discarded(HoldId id, HoldRow row, HoldDecision decision) implements ViewEffect {}

  record RowPut(String table, Bytes key, long version, Bytes value) implements ViewEffect {}

  record RowDeleted(String table, Bytes key) implements ViewEffect {}

  /** The minimum offset of a queue is raised. */
  record Trimmed(QueueState queue, long newMinOffset) implements ViewEffect {}

  record QueueBegun(QueueState queue, long firstOffset) implements ViewEffect {}

  /**
   * A decision restored from another store. If an expired decision for the same id is still stored,
   * that decision is deleted.
   */
  record DecisionRestored(HoldId id, HoldDecision decision, Optional<HoldDecision> replacedDecision)
      implements ViewEffect {}

  /**
   * Retention has copied the body of a visible message from an expiring segment to the end of the
   * log.
   */
  record BodyMoved(QueueState queue, long offset, long fromPosition, BodyRef body)
      implements ViewEffect {}

  /** All members expire old data; see {@link io.escrowmq.storage.commitlog.log.LogOp.Expired}. */
  record Expired(long boundary, long firstTimeMs, long decisionsBeforeMs) implements ViewEffect {

    Expired and(Expired other) {
      return new Expired(
          Math.max(boundary, other.boundary),
          Math.max(firstTimeMs, other.firstTimeMs),
          Math.max(decisionsBeforeMs, other.decisionsBeforeMs));
    }
  }
}

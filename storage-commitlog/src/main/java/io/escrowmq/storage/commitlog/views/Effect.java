package io.escrowmq.storage.commitlog.views;

import io.escrowmq.rocksdb.files.Decision;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.storage.commitlog.log.IndexKeys;
import java.util.Optional;

/**
 * The change that one decided record makes to the views.
 */
public sealed interface Effect {

  /** A message becomes visible; the position is its address. */
  record Visible(
      QueueState queue, long offset, long position, BodyRef body, long storeTimeMs, IndexKeys keys)
      implements Effect {}

  /**
   * A new hold, which replaces an expired decision for the same id.
   */
  record Held(HoldId id, HoldRow row, Optional<Decision> forgotten) implements Effect {}

  /**
   * A hold changes its wake-up time, kind, attributes or body location.
   */
  record Changed(HoldId id, HoldRow before, HoldRow after) implements Effect {}

  record Released(HoldId id, HoldRow row, Decision decision, Visible visible) implements Effect {}

  record Discarded(HoldId id, HoldRow row, Decision decision) implements Effect {}

  record RowPut(String table, Bytes key, long version, Bytes value) implements Effect {}

  record RowDeleted(String table, Bytes key) implements Effect {}

  /**
   * The minimum offset of a queue is raised.
   */
  record Trimmed(QueueState queue, long newMinOffset) implements Effect {}

  record Begun(QueueState queue, long firstOffset) implements Effect {}

  /**
   * A decision restored from another store, which replaces an expired decision for the same id.
   */
  record Remembered(HoldId id, Decision decision, Optional<Decision> forgotten) implements Effect {}

  /**
   * The body of a visible message has moved.
   */
  record BodyMoved(QueueState queue, long offset, long fromPosition, BodyRef body)
      implements Effect {}

  /**
   * All members expire old data; see {@link io.escrowmq.storage.commitlog.log.Op.Expired}.
   */
  record Expired(long boundary, long firstTimeMs, long decisionsBeforeMs) implements Effect {

    Expired and(Expired other) {
      return new Expired(
          Math.max(boundary, other.boundary),
          Math.max(firstTimeMs, other.firstTimeMs),
          Math.max(decisionsBeforeMs, other.decisionsBeforeMs));
    }
  }
}
